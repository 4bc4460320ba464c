/**
 * The entry point of the bundle (`dist/main.js`). It resets V8's options to their defaults and then runs main.ts.
 *
 * Node ships its own modules precompiled, but V8 uses that code only under the options it was compiled with. The heap
 * sizes that a process is started with (node/host/supervisor/) are such options. V8 reads them when it creates a heap,
 * so they have already taken effect.
 */

const HEAP_OPTION = /^--(?:max-semi-space-size|initial-old-space-size)=/;
/** These processes keep the options, because their worker threads need the same heap sizes. */
const THREADED_PROCESSES = ['protect', 'hsm'];

if (!process.argv.slice(2, 4).some((arg) => THREADED_PROCESSES.includes(arg))) {
  for (const option of process.execArgv) {
    const [name] = HEAP_OPTION.exec(option) ?? [];
    if (name) process.getBuiltinModule('node:v8').setFlagsFromString(`${name}0`);
  }
}

await import('./main.ts');

export {};
