/**
 * The entry of the built program (`dist/main.js`): main.ts, after V8's options have been put back to their defaults.
 *
 * Node comes with its own modules compiled, but V8 takes that code only under the options that it was made with. The sizes of the heap
 * that a process is started with (node/host/supervisor/) are such options. They have done their work by now, since V8 reads them when it makes a heap.
 */

const HEAP_OPTION = /^--(?:max-semi-space-size|initial-old-space-size)=/;
/** Their threads get heaps of these sizes, too. */
const WITH_THREADS = ['protect', 'hsm'];

if (!process.argv.slice(2, 4).some((word) => WITH_THREADS.includes(word))) {
  for (const option of process.execArgv) {
    const [name] = HEAP_OPTION.exec(option) ?? [];
    if (name) process.getBuiltinModule('node:v8').setFlagsFromString(`${name}0`);
  }
}

await import('./main.ts');

export {};
