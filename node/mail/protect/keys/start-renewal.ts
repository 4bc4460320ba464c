/** Starts the jobs that issue and renew certificates: those of users, of the gateway's servers and of its OCSP responder. */

import type { ClusterClient } from '#node/cluster/administration/client.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { UserDirectory } from '#node/mail/directory/user-directory.ts';
import type { CertificateWaits } from '#node/mail/pipeline/requests/await-certificate.ts';
import { toCaSettings } from '#node/pki/ca/ca-ports.ts';
import type { CertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { startCertificateJobs } from '#node/pki/ca/certificate-jobs.ts';
import { startExternalEnrolment } from '#node/pki/ca/external-enrolment-job.ts';
import { startResponderCertificates, startServerCertificates } from '#node/pki/ca/process-certificates.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import type { RunningProcess } from '#node/platform/runtime/running-process.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { gatewayNames } from '#node/platform/service-address/gateway-names.ts';
import { catchUp, type ModelsFeed } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

interface Ports extends MailContext {
  readonly feed: ModelsFeed;
  readonly ledger: LedgerPort;
  readonly cluster: Pick<ClusterClient, 'isLeader'>;
  readonly keys: KeysPort;
  readonly fetch: FetchPort;
  readonly directory: UserDirectory;
  readonly certificateAuthority: CertificateAuthority;
  readonly certificateWaits: Pick<CertificateWaits, 'hasWaitingMessage'>;
  readonly isWritable: () => Promise<boolean>;
}

export function startRenewal(ports: Ports): RunningProcess {
  const { settings, layout, log, node, hostname, nowMs } = ports;
  const { models, feed, ledger, cluster, keys, fetch, certificateAuthority, directory, isWritable } = ports;
  const shutdown = new ShutdownStack();
  const common = { ports: { ledger, keys }, models, node, log, nowMs, isWritable };
  // In this order, because the leader check fails without a majority, and the jobs would log that at every poll.
  const isLeader = async (job: string): Promise<boolean> => (await isWritable()) && cluster.isLeader(job);
  const external = {
    ports: { ledger, keys, fetch, models, directory, nowMs, waitForModels: () => catchUp(ports) },
    settings: toCaSettings(settings),
  };
  shutdown.add(startCertificateJobs({ ...common, certificateAuthority, feed, isLeader, external }));
  shutdown.add(
    startExternalEnrolment({
      ...external,
      hasWaitingMessage: ports.certificateWaits.hasWaitingMessage,
      node,
      log,
      isActive: () => isLeader('crl'),
    }),
  );
  const folders = [layout.receiveTls, layout.webTls, layout.publishTls];
  const aliases = gatewayNames(settings).slice(1);
  shutdown.add(startServerCertificates({ ...common, hostname, aliases, folders }));
  shutdown.add(startResponderCertificates({ ...common, folder: layout.ocspResponder }));
  return shutdown;
}
