/** The webmail front end: signs partners in and proxies their requests to their session's process. */

import { dataLayout } from '#node/platform/config/layout.ts';
import { delegateSyncs } from '#node/platform/files/delegated-sync.ts';
import { createDrillResponder } from '#node/platform/http/drill-responder.ts';
import { parentClient } from '#node/platform/ipc/parent-calls.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';
import { extendListeners } from '#node/platform/service-address/virtual-listeners.ts';
import { serveAcmeChallenges } from './domain-hosts.ts';
import { FRONT_END_METHODS, type FrontEndPort } from './front-end-calls.ts';
import { startFrontEnd } from './server.ts';

process.on('disconnect', () => process.exit(0));
const parent = parentClient<FrontEndPort>(FRONT_END_METHODS);
delegateSyncs(parent.sync);
const config = await parent.start({});
const log = createProcessLog('webmail-door');
if (config.virtual.addresses.length > 0) extendListeners(config.virtual, log);
const { gateway } = config;
const drill = gateway ? createDrillResponder(gateway.name, dataLayout(gateway.dataFolder), log) : undefined;
await startFrontEnd(config, parent, log, drill).catch(async (error: Error) => {
  // For example, the port is in use. The parent tells the operator which setting is at fault.
  await parent.reportListenError({ ...error, message: error.message });
  process.exit(1);
});
await serveAcmeChallenges(config, log);
process.send?.('ready');
