/** The state of the shared certificates on every gateway, and their alerts. */

import { z } from 'zod';
import { cloudKey } from '#domain/admin/system/shared-certificates.ts';
import type { AlertCode } from '#node/admin/server/api/alert-kinds.ts';
import { type Alert, createAlert } from '#node/admin/server/api/alert-source.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { definePeerRequest, peerHandler, sendRequest } from '#node/cluster/requests/gateway-requests.ts';
import { SHARED_CERTIFICATE_SERVERS } from '#node/pki/tls/shared-certificate-file.ts';
import type { ChallengeDeps } from './challenge-server.ts';
import { coversName, ownCertificateNames } from './describe-certificate.ts';
import type { CloudInstaller } from './install-cloud.ts';
import type { HostInstaller } from './install-hosts.ts';
import type { SharedInstaller } from './install-shared.ts';
import { isRenewalDue, lastOrderProblem } from './renew-shared.ts';
import type { SharedCertificateState } from './server-certificates-types.ts';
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
export function toGatewayStates(
  reports: GatewayReports,
  server: string,
  { sha256, names }: { readonly sha256: string; readonly names: readonly string[] },
): SharedCertificateState[] {
  return reports.flatMap(({ name, report }): SharedCertificateState[] => {
    if (report === null) return [{ name, state: 'unknown', problem: '' }];
    const serverReport = report[server];
    if (!serverReport) return [];
    const { problem, ownNames } = serverReport;
    if (problem !== '') return [{ name, state: 'failed', problem }];
    if (ownNames.some((ownName) => names.some((sharedName) => coversName(ownName, sharedName))))
      return [{ name, state: 'overridden', problem }];
    return [{ name, state: serverReport.sha256 === sha256 ? 'installed' : 'pending', problem }];
  });
}

export function createSharedStatus(
  deps: ServiceDeps & ChallengeDeps,
  installer: SharedInstaller,
  hosts: Pick<HostInstaller, 'getState'>,
  cloud: Pick<CloudInstaller, 'getProblem'>,
) {
  const { settings, models, gateways, peerProxy } = deps;
  const buildOwnReport = (): Report =>
    Object.fromEntries([
      ...SHARED_CERTIFICATE_SERVERS.filter((server) => settings[server]).map((server) => [
        server,
        { ...installer.getState(server), ownNames: ownCertificateNames(settings, server) },
      ]),
      ...listHostStates()
        .filter(({ server }) => server === 'portal' && settings.portal)
        .map(({ key, state }) => [key, { ...state, ownNames: [] }]),
    ]);
  const listHostStates = () =>
    models.sharedCertificates.hosts().map(({ key, server, certificate }) => ({
      key,
      server,
      state: hosts.getState(server, certificate?.sha256 ?? null),
    }));

  async function collectCloudAlerts(name: string, nowMs: number): Promise<Alert[]> {
    const alerts = await collectAlerts(deps, cloudKey(name), cloud.getProblem(name), nowMs);
    return alerts.map(({ severity, code, facts, page, of }) => ({
      ...createAlert(severity, code as AlertCode, { ...facts, context: 'cloud' }),
      page: page === '/system/certificates' ? '/mail-flow/cloud' : page,
      of,
    }));
  }

  return {
    /** This gateway first. */
    async reports(): Promise<GatewayReports> {
      const responses = await gateways.queryAll((node) =>
        sendRequest(peerProxy, node, SHARED_CERTIFICATES, {}),
      );
      const remote = responses.map(({ name, response }) => ({ name, report: response }));
      return [{ name: settings.node, report: buildOwnReport() }, ...remote];
    },
    peerHandler: peerHandler(SHARED_CERTIFICATES, buildOwnReport),
    async alerts(nowMs: number): Promise<Alert[]> {
      const alertLists = await Promise.all([
        ...SHARED_CERTIFICATE_SERVERS.map((server) =>
          collectAlerts(deps, server, installer.getState(server).problem, nowMs),
        ),
        ...listHostStates().map(({ key, state }) => collectAlerts(deps, key, state.problem, nowMs)),
        ...models.cloudServers.all().map(({ name }) => collectCloudAlerts(name, nowMs)),
      ]);
      return alertLists.flat();
    },
  };
}

/** `name` is the key of a shared certificate, and `problem` says why this gateway has not installed it. */
async function collectAlerts(
  { models, ledger }: ServiceDeps,
  name: string,
  problem: string,
  nowMs: number,
): Promise<Alert[]> {
  const { certificate, order } = models.sharedCertificates.get(name);
  const alerts: Alert[] = [];
  if (problem !== '')
    alerts.push(
      createAlert('amber', 'certificate-not-installed', { name, problem: problem.replace(/\.$/, '') }),
    );
  const renewalAlert = name === 'receive' ? 'certificate-key-pinned' : 'certificate-key-renewing';
  if (isKeyExposed(models, certificate))
    alerts.push(createAlert('amber', order ? renewalAlert : 'certificate-key-exposed', { name }));
  const failure = order ? lastOrderProblem(order, nowMs) : '';
  if (failure !== '')
    alerts.push({
      ...createAlert('amber', 'acme-failed', {
        name: name.includes('/') ? name : `${name}/shared`,
        problem: failure,
      }),
      of: 'cluster',
    });
  if (isRenewalDue(models, name, nowMs) && !(await ledger.status()).writable)
    alerts.push(createAlert('amber', 'acme-waiting', { name }));
  return alerts;
}
