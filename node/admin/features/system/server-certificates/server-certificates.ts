/** Assembles the feature: its service, alerts, background jobs, and the responses to other gateways. */

import type { AlertSource } from '#node/admin/server/api/alert-source.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { ConnectorPorts } from '#node/pki/ca/connectors/connector.ts';
import { type ChallengeDeps, challengeServer } from './challenge-server.ts';
import { hostInstaller } from './install-hosts.ts';
import { type SharedInstaller, sharedInstaller } from './install-shared.ts';
import { acmeOrderer } from './order-by-acme.ts';
import { renewalAlerts, renewDue } from './renew-by-acme.ts';
import { type SharedRenewalDeps, sharedRenewal } from './renew-shared.ts';
import { renewalAdvice } from './renewal-advice.ts';
import { serverCertificatesService } from './server-certificates-service.ts';
import { sharedKeys } from './shared-keys.ts';
import { sharedStatus } from './shared-status.ts';

export type ServerCertificates = ReturnType<typeof serverCertificates>;

/** Orders wait while `isChangingSettings`, because installing a server's first certificate changes the settings too. */
export function serverCertificates(
  deps: ServiceDeps & ChallengeDeps & ConnectorPorts,
  isChangingSettings = () => false,
) {
  const keys = sharedKeys(deps);
  const challenges = challengeServer(deps);
  const installer: SharedInstaller = sharedInstaller(deps, keys, () => status.reports());
  const hosts = hostInstaller(deps, keys);
  const status = sharedStatus(deps, installer, hosts);
  const acme = { order: acmeOrderer(deps, challenges.open), isAdvised: renewalAdvice(deps) };
  const orderForWebmail = acmeOrderer(
    deps,
    hosts.answersChallenges('webmail') ? hosts.openChallenges : challenges.open,
  );
  const order: SharedRenewalDeps['order'] = (terms, stopped, current, server) =>
    (server.startsWith('webmail/') ? orderForWebmail : acme.order)(terms, stopped, current);
  const alerts: AlertSource = async (nowMs) => [...renewalAlerts(deps), ...(await status.alerts(nowMs))];
  return {
    service: serverCertificatesService(deps, keys, status.reports, hosts),
    alerts,
    async renewOwn(stopped: AbortSignal) {
      if (!isChangingSettings()) await renewDue({ ...deps, ...acme }, stopped);
    },
    renewShared: sharedRenewal({ ...deps, gateway: deps.settings.node, keys, ...acme, order }),
    installShared: installer.poll,
    installHosts: hosts.poll,
    peerHandlers: [challenges.peerHandler, status.peerHandler],
    keyAuthorization: challenges.keyAuthorization,
    stop: challenges.stop,
  };
}
