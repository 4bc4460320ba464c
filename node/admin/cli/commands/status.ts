/** `sealgate status`: the health of this gateway. */

import { nullIfFailed } from '#node/admin/client/admin-client.ts';
import type { Output } from '#node/admin/client/api.ts';
import { isWebmailOnly } from '#node/platform/config/webmail-only.ts';
import { formatAlertLines } from '../core/alert-lines.ts';
import { type Commands, command } from '../core/command.ts';
import { describeOtherGateway } from '../core/other-gateways.ts';
import { indent, type Lines, printable, table } from '../core/output.ts';
import { formatLimit } from './connection-rules.ts';
import { fetchMasterKey, formatMasterKeyStatus } from './master-key.ts';
import { showWitnessStatus } from './witness-status.ts';

type GatewayStatus = Output<'status.overview'>['status'];

export const commands: Commands = {
  status: command({
    summary: 'Show the health of this gateway and what needs attention',
    details:
      'Also sums up each other gateway of the cluster, and shows whether OCR works if a content rule is published. Exits with 1 if an alert is active on this one.',
    async run(context) {
      const { api, layout, print } = context;
      if (isWebmailOnly(layout)) return (await import('./webmail-only.ts')).showWebmailOnly(context);
      const overview = await api.status.overview.query().catch((error) => showWitnessStatus(context, error));
      if (typeof overview === 'boolean') return overview;
      const { status, alarms: activeAlerts } = overview;
      const { log, copies, spool, queue } = status;
      // This comes from the event log. The rest of the status matters most when the log is unavailable.
      const masterKey = log && (await fetchMasterKey(api).catch(nullIfFailed));
      const [otherGateways, ocr] = await Promise.all([
        status.cluster && api.status.otherGateways.query({ topic: 'status' }).catch(nullIfFailed),
        api.status.ocr.query().catch(nullIfFailed),
      ]);
      print(
        { ...overview, otherGateways: otherGateways ?? [], ocr, keyHome: masterKey }, // legacy name
        `${status.node} (${status.hostname}), Sealgate ${status.version}`,
        table(status.processes, { process: (p) => p.name, state: (p) => p.state, '': (p) => p.detail }),
        `log    ${describeLog(status)}`,
        masterKey && indent('key    ', formatMasterKeyStatus(masterKey)),
        `spool  ${spool.waiting} being processed, ${spool.held} quarantined`,
        `queue  ${queue.waiting} waiting, ${queue.deferred} deferred`,
        ocr?.length === 0 ? 'ocr    on' : ocr?.map(({ sentence }) => `ocr    ${printable(sentence)}`),
        copies && formatCopies(copies),
        // The others reject the requests of a removed gateway, also when they are up.
        status.cluster?.condition === 'superseded'
          ? 'others not available here, because this gateway is no longer a member: run sealgate status on them'
          : otherGateways?.map((row) => `others ${describeOtherGateway('status', row)}`),
        status.limits.map(
          ({ name, value, inSettings }) =>
            `limit  ${name}: ${formatLimit(value)}, set in the event log (sealgate.yaml: ${formatLimit(inSettings)})`,
        ),
        status.tryOut && 'demo   no mail leaves this machine: all of it goes to the demo mailbox',
        !status.hasMailDomain &&
          'to do  there is no mail domain yet, so all incoming mail is rejected: sealgate domains add',
        formatAlertLines(activeAlerts),
      );
      return activeAlerts.length === 0;
    },
  }),
};

function describeLog({ log, spool }: GatewayStatus): string {
  if (!log) return 'unreachable';
  if (!log.writable) return `position ${log.head}, no changes can be made: ${log.reason}`;
  const isDiskFull = spool.freeBytes < spool.freeBytesMin;
  return `position ${log.head}, ${isDiskFull ? 'changes may fail: the disk is full' : 'accepts changes'}`;
}

const formatCopies = (copies: NonNullable<GatewayStatus['copies']>): Lines => [
  `copies ${copies.mirrored} messages have a second copy, ${copies.unmirrored} have none; ${copies.held} copies kept for other gateways, ${copies.adopted} messages taken over since the last start`,
  copies.duplicates.ids.map(
    (id, i) => `twice  ${id}${i < copies.duplicates.confirmed ? '' : ' (not confirmed)'}`,
  ),
];
