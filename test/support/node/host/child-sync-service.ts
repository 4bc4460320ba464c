/** The supervisor's sync service alone. Its argument is the data folder. */
import { serveSyncs } from '#node/host/supervisor/sync-service.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';

await serveSyncs({ layout: dataLayout(process.argv[2]!), log: createProcessLog('start') });
process.stdin.resume().on('end', () => process.exit(0));
console.log('ready');
