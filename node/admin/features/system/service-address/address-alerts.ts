/** Alerts about the virtual IP addresses. */
import { type Alert, type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import { filterAssignedAddresses } from '#node/platform/service-address/local-addresses.ts';
import type { AddressMonitor } from './address-monitor.ts';
import { describeListener, type ReportRow, toAddressState } from './address-report.ts';
import type { AddressProblem } from './address-types.ts';

const PROBLEM_ALERTS = {
  'no-interface': 'address-no-interface',
  'own-address': 'address-in-use',
  'keepalived-missing': 'keepalived-missing',
  'keepalived-failed': 'keepalived-down',
  'helper-down': 'keepalived-down',
} as const satisfies Record<AddressProblem['code'], string>;

function holderAlerts(rows: readonly ReportRow[]): Alert[] {
  const localReport = rows[0]?.report;
  if (!localReport) return [];
  // If the local keepalived is healthy but has not taken the addresses, an unreachable gateway holds them.
  const isHeldElsewhere =
    rows.some(({ report }) => report === null) && localReport.standing !== null && !localReport.problem;
  const alerts = localReport.service.addresses.flatMap((address) => {
    const names = rows.flatMap(({ name, report }) =>
      report && filterAssignedAddresses([address], report.local).length > 0 ? [name] : [],
    );
    if (names.length > 1) return [createAlert('red', 'address-twice', { address, names: names.join(', ') })];
    return names.length === 0 && !isHeldElsewhere ? [createAlert('red', 'address-unheld', { address })] : [];
  });
  return alerts.slice(0, 1); // The addresses move together.
}

function localAlerts({ report }: ReportRow): Alert[] {
  if (!report) return [];
  const { problem, unreachable, withoutSmtp } = toAddressState(report);
  // A listener on loopback is meant for this machine only.
  const listeners = unreachable.filter(({ address }) => !isLoopback(address)).map(describeListener);
  return [
    ...(problem ? [createAlert('amber', PROBLEM_ALERTS[problem.code], { detail: problem.detail })] : []),
    ...(withoutSmtp.length > 0
      ? [createAlert('amber', 'address-no-smtp', { address: withoutSmtp.join(', ') })]
      : []),
    ...(listeners.length > 0
      ? [createAlert('amber', 'address-not-served', { listeners: listeners.join(', ') })]
      : []),
  ];
}

export const addressAlerts =
  (monitor: Pick<AddressMonitor, 'recentPolls'>): AlertSource =>
  () => {
    const [latest = [], previous = []] = monitor.recentPolls();
    // The gateways respond at slightly different times, so during a move a single poll can see no holder, or two.
    const previousCodes = holderAlerts(previous).map(({ code }) => code);
    return [
      ...holderAlerts(latest).filter(({ code }) => previousCodes.includes(code)),
      ...latest.slice(0, 1).flatMap(localAlerts),
    ];
  };
