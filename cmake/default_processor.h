/* Precedes each source file on bare metal if no flag names the processor (SelkieLayer.cmake). ARM compilers then
 * generate code for the ARM7TDMI, which links with Cortex-M code but cannot run there. */
#ifdef __ARM_ARCH_4T__
#error "selkie has no -mcpu flag: add it to the toolchain file, or use target_compile_options(selkie PRIVATE -mcpu=...)"
#endif
