/** The state of the shared certificates on every gateway, and their alerts. */

import { z } from 'zod';
import { type Alert, createAlert } from '#node/admin/server/api/alert-source.ts';
import { definePeerRequest, peerHandler, sendRequest } from '#node/admin/server/api/gateway-requests.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { SHARING_SERVERS } from '#node/pki/tls/shared-certificate-file.ts';
import type { ChallengeDeps } from './challenge-server.ts';
import { covers, ownFileNames } from './describe-certificate.ts';
import type { HostInstaller } from './install-hosts.ts';
import type { SharedInstaller } from './install-shared.ts';
import { isDue, problemOf } from './renew-shared.ts';
import type { SharedOnGateway } from './server-certificates-types.ts';
import { isKeyExposed } from './shared-keys.ts';

/** By server, for those that the gateway runs. `ownNames` are the names of its own certificate file. */
const reportSchema = z.record(
  z.string(),
  z.object({ sha256: z.string().nullable(), problem: z.string(), ownNames: z.array(z.string()) }),
);
type Report = z.infer<typeof reportSchema>;

const SHARED_CERTIFICATES = definePeerRequest('shared-certificates', z.object({}), reportSchema);

/** `report` is null if the gateway did not respond. */
export type GatewayReports = readonly { readonly name: string; readonly report: Report | null }[];

/** The state of this certificate on each gateway that runs the server. */
export function statesOf(
  reports: GatewayReports,
  server: string,
  { sha256, names }: { readonly sha256: string; readonly names: readonly string[] },
): SharedOnGateway[] {
  return reports.flatMap(({ name, report }): SharedOnGateway[] => {
    if (report === null) return [{ name, state: 'unknown', problem: '' }];
    const found = report[server];
    if (!found) return [];
    const { problem, ownNames } = found;
    if (problem !== '') return [{ name, state: 'failed', problem }];
    if (ownNames.some((own) => names.some((item) => covers(own, item))))
      return [{ name, state: 'overridden', problem }];
    return [{ name, state: found.sha256 === sha256 ? 'installed' : 'pending', problem }];
  });
}

export function sharedStatus(
  deps: ServiceDeps & ChallengeDeps,
  installer: SharedInstaller,
  hosts: Pick<HostInstaller, 'stateOf'>,
) {
  const { settings, models, ledger, gateways, others } = deps;
  const ownReport = (): Report =>
    Object.fromEntries([
      ...SHARING_SERVERS.filter((server) => settings[server]).map((server) => [
        server,
        { ...installer.stateOf(server), ownNames: ownFileNames(settings, server) },
      ]),
      ...hostStates()
        .filter(({ server }) => server === 'portal' && settings.portal)
        .map(({ key, state }) => [key, { ...state, ownNames: [] }]),
    ]);
  const hostStates = () =>
    models.sharedCertificates.hosts().map(({ key, server, certificate }) => ({
      key,
      server,
      state: hosts.stateOf(server, certificate?.sha256 ?? null),
    }));

  async function alertsOf(name: string, problem: string, nowMs: number): Promise<Alert[]> {
    const { certificate, order } = models.sharedCertificates.of(name);
    const alerts: Alert[] = [];
    if (problem !== '')
      alerts.push(
        createAlert('amber', 'certificate-not-installed', { name, problem: problem.replace(/\.$/, '') }),
      );
    if (isKeyExposed(models, certificate))
      alerts.push(
        createAlert('amber', order ? 'certificate-key-renewing' : 'certificate-key-exposed', { name }),
      );
    const failure = order ? problemOf(order, nowMs) : '';
    if (failure !== '')
      alerts.push({
        ...createAlert('amber', 'acme-failed', {
          name: name.includes('/') ? name : `${name}/shared`,
          problem: failure,
        }),
        of: 'cluster',
      });
    if (isDue(models, name, nowMs) && !(await ledger.status()).writable)
      alerts.push(createAlert('amber', 'acme-waiting', { name }));
    return alerts;
  }

  return {
    /** This gateway first. */
    async reports(): Promise<GatewayReports> {
      const replies = await gateways.ask((node) => sendRequest(others, node, SHARED_CERTIFICATES, {}));
      const remote = replies.map(({ name, answer }) => ({ name, report: answer }));
      return [{ name: settings.node, report: ownReport() }, ...remote];
    },
    peerHandler: peerHandler(SHARED_CERTIFICATES, ownReport),
    alerts: async (nowMs: number): Promise<Alert[]> =>
      (
        await Promise.all([
          ...SHARING_SERVERS.map((server) => alertsOf(server, installer.stateOf(server).problem, nowMs)),
          ...hostStates().map(({ key, state }) => alertsOf(key, state.problem, nowMs)),
        ])
      ).flat(),
  };
}
