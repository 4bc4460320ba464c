/**
 * Loaded before each test file: ends its process after its last hook, even if a test has left something open.
 *
 * Node's own `forceExit` ends the process before all results are written.
 */
import { AsyncResource } from 'node:async_hooks';
import { after, beforeEach } from 'node:test';

/** Results are written within milliseconds, on a busy machine within half a second. */
const WRITTEN_MS = 2000;
const TEARDOWN_MS = 180_000;

// Ctrl-C runs no hooks. Run the exit handlers at least, which stop daemons.
process.once('SIGINT', () => process.exit(130));

// Hooks run in the order of their registration, so this one runs before those of the file.
after(() => {
  setTimeout(() => process.exit(1), TEARDOWN_MS).unref();
});

/** Bound, so that the hook belongs to the file and not to the test that is about to start. */
const addLastHook = AsyncResource.bind(() =>
  after(() => {
    setTimeout(() => process.exit(), WRITTEN_MS).unref();
  }),
);
let isAdded = false;
beforeEach(() => {
  if (!isAdded) addLastHook();
  isAdded = true;
});
