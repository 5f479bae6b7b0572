// node main.mjs MODULE FUNCTION URL [ARGUMENT...]
const [module, name, , ...rest] = process.argv.slice(2);
await (await import(`./${module}.mjs`))[name](...rest);
