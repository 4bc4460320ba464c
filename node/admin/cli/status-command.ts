/** `sealgate status`: what runs, what waits, what is wrong and what to do. */

import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import type { MasterKeyStatus } from '#node/admin/features/pki/master-key/master-key-service.ts';
import type { ToldAlarm } from '#node/admin/server/api/alarm-source.ts';
import { CommandFailed } from './admin-client.ts';
import { type Command, table } from './command.ts';
import { valueText } from './door-commands.ts';
import { missingLines, stateLines, surplusLines } from './key-home-commands.ts';

interface Overview {
  readonly status: GatewayStatus;
  readonly alarms: readonly ToldAlarm[];
}

function copiesLine(copies: GatewayStatus['copies']): string[] {
  if (copies === null) return [];
  const { mirrored, unmirrored, held, adopted } = copies;
  return [
    `copies ${mirrored} of our mails have a second copy, ${unmirrored} have none; ${held} copies for others here, ${adopted} mails taken over`,
  ];
}

function notKnown(error: unknown): null {
  if (error instanceof CommandFailed) return null;
  throw error;
}

function keyHomeLines(keyHome: MasterKeyStatus): string[] {
  const isMissed = keyHome.home === 'token' || keyHome.move?.to === 'token';
  return [...stateLines(keyHome), ...(isMissed ? missingLines(keyHome) : []), ...surplusLines(keyHome)].map(
    (line) => `key    ${line}`,
  );
}

export const statusCommand: Command = {
  usage: 'status',
  does: 'shows whether all is well, and what to do; exit code 1 when something is wrong',
  async run({ admin, print }) {
    const overview = await admin.query<Overview>('status.overview');
    const { status, alarms } = overview;
    // It stands in the log; the rest of the status is needed most when that is away.
    const keyHome = status.log && (await admin.query<MasterKeyStatus>('keyHome.status').catch(notKnown));
    const log = status.log
      ? `position ${status.log.head}, ${status.log.writable ? 'accepts changes' : status.log.reason}`
      : 'not reached';
    print({ ...overview, keyHome }, [
      `${status.node} (${status.hostname}), Sealgate ${status.version}`,
      ...table(
        ['process', 'state', ''],
        status.processes.map((p) => [p.name, p.state, p.detail]),
      ),
      `log    ${log}`,
      ...(keyHome ? keyHomeLines(keyHome) : []),
      `mails  ${status.spool.waiting} being processed, ${status.spool.held} held`,
      `queue  ${status.queue.waiting} waiting, ${status.queue.deferred} delayed`,
      ...copiesLine(status.copies),
      ...status.limits.map(
        ({ name, value, inSettings }) =>
          `limit  ${name}: ${valueText(value)}, as the log says (sealgate.yaml: ${valueText(inSettings)})`,
      ),
      ...(status.hasMailDomain
        ? []
        : ['to do  there is no mail domain yet, so all mail from outside is refused: sealgate domains add']),
      ...alarms.map((a) => `${a.severity === 'red' ? '!!' : '! '} ${a.sentence}`),
    ]);
    return alarms.length === 0;
  },
};
