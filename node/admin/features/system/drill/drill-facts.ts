/** A gateway's own view of whether it is fit for a failover drill. */
import type { DrillNote } from '#domain/admin/system/drill-report.ts';
import { builtInServerName } from '#domain/partners/webmail/built-in-server.ts';
import { allAlerts, isReady } from '#node/admin/features/monitoring/status/status-alerts.ts';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import type { ServerList } from '#node/admin/features/system/server-certificates/server-certificates-types.ts';
import type { AlertCode } from '#node/admin/server/api/alert-kinds.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { filterAssignedAddresses, localAddresses } from '#node/platform/service-address/local-addresses.ts';

/** Amber alerts after which a failover would not be seamless. Every red alert also prevents a drill. */
const BLOCKING_ALERTS: readonly string[] = [
  'mails-uncopied',
  'spool-returning',
  'settings-differ',
  'settings-not-applied',
  'certificate-not-installed',
  'hsm-key-single',
  'hsm-key-lost',
  'address-unheld',
  'address-twice',
  'address-no-interface',
  'address-in-use',
  'address-no-smtp',
  'keepalived-missing',
  'keepalived-down',
] satisfies AlertCode[];

export interface DrillFacts {
  readonly hostname: string;
  readonly holdsAddress: boolean;
  /** Absent in releases whose webmail takes no part in a drill. */
  readonly testsWebmail?: true;
  readonly obstacles: readonly DrillNote[];
  /** For each TLS server, a text that is equal on gateways whose certificates are interchangeable. */
  readonly certificates: Readonly<Record<string, string>>;
}

export const drillNote = (code: string, params: DrillNote['params'] = {}): DrillNote => ({ code, params });

/** Mailboxes are copied through the gateways, so each must reach its own built-in server and those of the others. */
function findWebmailObstacles({ node: gateway, webmail }: Settings, status: GatewayStatus): DrillNote[] {
  if (!webmail?.builtIn) return [];
  return (status.cluster?.members ?? []).flatMap(({ name, isSelf }) => {
    const server = builtInServerName(name);
    const state = status.webmail?.servers.find((candidate) => candidate.name === server);
    const isUnusable = state ? state.problem !== null : isSelf;
    return isUnusable ? [drillNote('no-webmail', { gateway, server })] : [];
  });
}

export function buildDrillFacts(
  settings: Settings,
  status: GatewayStatus,
  { rows }: ServerList,
  { worksOffline }: { readonly worksOffline: boolean },
): DrillFacts {
  const { node: gateway, hostname, service } = settings;
  const alerts = allAlerts(status, Date.now()).filter(
    ({ code, severity }) => severity === 'red' || BLOCKING_ALERTS.includes(code),
  );
  const isHealthy =
    isReady(status) &&
    status.cluster?.condition === 'well' &&
    status.processes.every(({ state }) => state === 'ready');
  const isStandby = status.cluster?.members.find(({ isSelf }) => isSelf)?.role === 'standby';
  const problems = {
    unhealthy: !isHealthy && alerts.length === 0,
    'keys-pending': status.hsmKeys === null || status.hsmKeys.pending > 0,
    'no-copies': settings.spool.shadow === 'off',
    'no-takeover': isStandby && settings.cluster.takeoverAfterMs === 'never',
    'not-offline': isStandby && !worksOffline,
  };
  return {
    hostname,
    testsWebmail: true,
    holdsAddress: filterAssignedAddresses(service.addresses, localAddresses()).length > 0,
    obstacles: [
      ...[...new Set(alerts.map(({ code }) => code))].map((alert) => drillNote('alert', { gateway, alert })),
      ...Object.entries(problems).flatMap(([code, applies]) =>
        applies ? [drillNote(code, { gateway })] : [],
      ),
      ...findWebmailObstacles(settings, status),
    ],
    certificates: describeCertificates(settings, rows),
  };
}

function describeCertificates(settings: Settings, rows: ServerList['rows']): DrillFacts['certificates'] {
  const { node: gateway, hostname } = settings;
  return Object.fromEntries(
    rows
      .filter(({ server }) => server !== 'webmail' || settings.webmail?.builtIn)
      .map(({ server, source, certificate, shared }) => {
        const usesShared = shared?.gateways.some(
          ({ name, state }) => name === gateway && state === 'installed',
        );
        if (usesShared) return [server, `${shared?.certificate?.sha256}`];
        const names = certificate?.names.filter((name) => name !== hostname).toSorted();
        return [server, source === 'none' || source === 'own-ca' ? source : String(names)];
      }),
  );
}
