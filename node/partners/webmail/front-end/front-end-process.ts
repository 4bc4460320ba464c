/** The process for browsers: it signs partners in and passes their requests on to the process of their session. */
import { processLog } from '#node/platform/runtime/log.ts';
import { parentCalls } from '#node/platform/runtime/parent-calls.ts';
import type { FrontEndConfig } from './front-end-calls.ts';
import { startFrontEnd } from './server.ts';

process.on('disconnect', () => process.exit(0));
const parent = parentCalls();
const start = await parent.call<FrontEndConfig>('start', {});
await startFrontEnd(start, parent, processLog('webmail-door')).catch(async (error: Error) => {
  // A port in use, for example: the operator reads which setting it is.
  await parent.call('cannotOpen', { ...error, message: error.message });
  process.exit(1);
});
process.send?.('ready');
