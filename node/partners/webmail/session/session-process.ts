/**
 * The process of one session: it opens the mailbox's key with the partner's password, and serves the pages of that mailbox until
 * the partner signs out, is idle, or the server ends. With it ends what was ever readable.
 */
import { processLog } from '#node/platform/runtime/log.ts';
import { parentCalls } from '#node/platform/runtime/parent-calls.ts';
import type { SessionStart } from './session-calls.ts';
import { serveSession } from './session-server.ts';

process.on('disconnect', () => process.exit(0));
const parent = parentCalls();
/** Somebody who signs in is awaited here. */
const start = await parent.call<SessionStart>('start', {});
await serveSession(start, parent, processLog('webmail-session'));
process.send?.('ready');
