/**
 * The process of one session. It unlocks the mailbox key with the partner's password, and serves that mailbox's pages
 * until sign-out, idle timeout or server shutdown. All plaintext disappears with the process.
 */
import { delegateSyncs } from '#node/platform/files/delegated-sync.ts';
import { parentClient } from '#node/platform/ipc/parent-calls.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';
import { SESSION_METHODS, type SessionPort } from './session-calls.ts';
import { serveSession } from './session-server.ts';

process.on('disconnect', () => process.exit(0));
const parent = parentClient<SessionPort>(SESSION_METHODS);
delegateSyncs(parent.sync);
const config = await parent.start({});
await serveSession(config, parent, createProcessLog('webmail-session'));
process.send?.('ready');
