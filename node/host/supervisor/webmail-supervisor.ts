/** `sealgate start` in webmail-only mode: keeps the `webmail` process running, and starts nothing else. */
import { fileURLToPath } from 'node:url';
import { requireStandaloneWebmail } from '#node/platform/config/webmail-only.ts';
import type { ProcessContext, RunningProcess } from '#node/platform/runtime/running-process.ts';
import { endForwarding } from '#node/platform/syslog/forward-log.ts';
import { awaitStartUp } from './await-start-up.ts';
import { claimDataFolder } from './claim-data-folder.ts';
import { StartMonitor } from './start-monitor.ts';
import { createSupervisedProcess } from './supervised-process.ts';

const MAIN = fileURLToPath(new URL('../../main.ts', import.meta.url));

export async function superviseWebmail(
  context: ProcessContext,
  args: readonly string[],
): Promise<RunningProcess> {
  const { port, linkPort } = requireStandaloneWebmail(context.settings);
  await claimDataFolder(context, ['webmail']);
  const webmail = createSupervisedProcess('webmail', { main: MAIN, args }, () => context);
  void awaitStartUp(new StartMonitor(new Map()), [webmail.start(context.settings)]).then(([failed]) => {
    if (failed && webmail.isSupervised())
      console.log(`The webmail server is not ready yet: ${failed.problem}`);
  });
  void webmail.ready.then(() =>
    console.log(`The webmail server is ready: port ${port} for browsers, port ${linkPort} for gateways.`),
  );
  return {
    async stop() {
      await webmail.stop();
      await endForwarding();
    },
  };
}
