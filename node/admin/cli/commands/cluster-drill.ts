/** `sealgate cluster drill`: starts a failover drill, which the gateways carry out, and prints its report. */
import { setTimeout as sleep } from 'node:timers/promises';
import { DRILL_SERVICES, type DrillReport } from '#domain/admin/system/drill-report.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Output } from '#node/admin/client/api.ts';
import { describeNote, drillText } from '#node/admin/features/system/drill/drill-texts.ts';
import { bracketHost } from '#node/platform/config/bracket-host.ts';
import { command, dryRun, flag, option, UsageError } from '../core/command.ts';
import { formatTime, indent, type Lines, table } from '../core/output.ts';
import { createProgressReporter } from '../core/progress.ts';
import { oneOf, splitList, valueType } from '../core/values.ts';

const POLL_MS = 1000;

const serviceList = valueType('SERVICE,…', (text, label) =>
  splitList(text).map((item) => oneOf(DRILL_SERVICES).parse(item, label)),
);

export const drillCommand = command({
  summary: 'Test failover by taking each gateway out of service in turn',
  details:
    'Each gateway stops accepting mail for about half a minute at most, and returns by itself. Senders retry, and no message is lost.',
  options: {
    skip: option(
      serviceList,
      `Leave out services that do not use the service address: ${DRILL_SERVICES.join(', ')}`,
    ),
    dryRun,
    last: flag('Show the most recent drill, or follow the one in progress'),
    reason: option('TEXT', 'Reason, recorded in the audit log'),
  },
  async run({ api, print }, { skip = [], dryRun, last, reason }) {
    if (last && (dryRun || reason !== undefined || skip.length > 0))
      throw new UsageError('--last takes no other options');
    const plan = last ? null : await api.drill.plan.query({ skip });
    if (plan && (dryRun || plan.obstacles.length > 0)) {
      print(plan, formatPlan(plan));
      return plan.obstacles.length === 0;
    }
    const started = last ? await api.drill.status.query() : await api.drill.start.mutate({ skip, reason });
    if (started === null) throw new CommandFailed(drillText('never'));
    const report = await followDrill(api, started);
    print(report, formatReport(report));
    return report.state === 'passed';
  },
});

async function followDrill(api: Api, started: DrillReport): Promise<DrillReport> {
  const reportProgress = createProgressReporter();
  let report: DrillReport | null = started;
  while (report.state === 'running') {
    const gateway = report.gateways[report.rounds.length];
    reportProgress(gateway === undefined ? drillText('finishing') : drillText('testing', { gateway }));
    await sleep(POLL_MS);
    report = await api.drill.status.query();
    if (report?.id !== started.id)
      throw new CommandFailed(
        'The gateway that ran the drill has restarted or is not responding. A gateway that is out of service returns by itself.',
      );
  }
  return report;
}

const formatPlan = ({ gateways, endpoints, untested, obstacles }: Output<'drill.plan'>): Lines =>
  obstacles.length > 0
    ? [`${drillText('obstacles')}:`, indent('!  ', obstacles.map(describeNote))]
    : [
        drillText('ready', { gateways }),
        table(endpoints, {
          service: ({ service }) => drillText(`service.${service}`),
          address: ({ host, port }) => `${bracketHost(host)}:${port}`,
        }),
        indent('-  ', untested.map(describeNote)),
      ];

function formatReport({ state, startedAtMs, rounds, problems, untested }: DrillReport): Lines {
  const rows = rounds.flatMap(({ gateway, measurements }) =>
    measurements.map((row) => ({ gateway, ...row })),
  );
  return [
    rows.length > 0 && [
      table(rows, {
        'out of service': (row) => row.gateway,
        service: (row) => drillText(`service.${row.service}`),
        address: (row) => row.endpoint,
        failover: ({ failoverMs }) =>
          failoverMs === null ? 'failed' : `${(failoverMs / 1000).toFixed(1)} s`,
        'answered by': (row) => row.answeredBy.join(', ') || null,
      }),
      '',
    ],
    drillText(state === 'passed' ? 'passed' : 'failed', { time: `${formatTime(startedAtMs)} UTC` }),
    indent('!  ', problems.map(describeNote)),
    '',
    `${drillText('untested')}:`,
    indent('-  ', [untested.map(describeNote), drillText('powerLoss'), drillText('mailServer')]),
  ];
}
