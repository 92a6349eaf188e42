// Runs a WebAssembly program that was compiled for WASI: node wasi.mjs PROGRAM
import { readFile } from "node:fs/promises";
import { WASI } from "node:wasi";

if (parseInt(process.versions.node) < 26) {
  throw new Error(`Node.js is ${process.versions.node}, expected 26 or later: run scripts/setup cross`);
}
const wasi = new WASI({ version: "preview1" });
const { instance } = await WebAssembly.instantiate(await readFile(process.argv[2]), wasi.getImportObject());
process.exitCode = wasi.start(instance);
