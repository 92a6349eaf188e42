# Lets a Meson project use the protocol engine as a subproject: docs/engine.md. It compiles the amalgamation, so there
# is no list of sources to maintain. selkie itself is built with CMake.
project('selkie', 'c', meson_version: '>= 0.56', default_options: ['c_std=c11'],
    version: run_command('scripts/amalgamate', '--version', check: true).stdout().strip())

amalgamation = custom_target('amalgamation',
    output: ['selkie.c', 'selkie.h'],
    depfile: 'amalgamation.d',
    command: [find_program('scripts/amalgamate'), '@OUTDIR@', '@DEPFILE@'])

# As in CMake: the linker can drop unused functions, and firmware gets no global offset table, which needs a loader.
compiler = meson.get_compiler('c')
bare_metal = host_machine.system() != 'windows' and not compiler.has_header('sys/socket.h')
flags = ['-ffunction-sections', '-fdata-sections'] + (bare_metal ? ['-ffreestanding'] : [])

engine = static_library('selkie', amalgamation,
    c_args: compiler.get_supported_arguments(flags),
    pic: get_option('b_staticpic') and not bare_metal,
    gnu_symbol_visibility: 'hidden')
selkie_dep = declare_dependency(link_with: engine, include_directories: 'include')
meson.override_dependency('selkie', selkie_dep)
