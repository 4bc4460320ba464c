/** Starts the work on keys and certificates: validating, finding, learning, issuing and renewing them. */

import type { ClusterClient } from '#node/cluster/administration/client.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { UserDirectory } from '#node/mail/directory/user-directory.ts';
import type { KeyRequests } from '#node/mail/pipeline/contracts/requests.ts';
import {
  type CertificateWaits,
  createCertificateWaits,
} from '#node/mail/pipeline/requests/await-certificate.ts';
import { toCaSettings } from '#node/pki/ca/ca-ports.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { withDomainKeyDiscovery } from '#node/pki/discovery/discovering-search.ts';
import { createPartnerKeySearch, type PartnerKeySearch } from '#node/pki/key-search/partner-key-search.ts';
import { createKeyProvisioner } from '#node/pki/keyring/provision-keys.ts';
import type { ProvisionKeys } from '#node/pki/keyring/signing-keys.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { createValidateClient, type ValidateClient } from '#node/pki/revocation/client.ts';
import { createTimeStampProvider, type TimeStampProvider } from '#node/pki/time-stamps/time-stamp-client.ts';
import { createCertificateValidator } from '#node/pki/validation/certificate-validator.ts';
import type { CertificateValidator } from '#node/pki/validation/port.ts';
import { publicRootsHost } from '#node/pki/validation/root-download.ts';
import { trackUntrustedCas, type UntrustedCaTracker } from '#node/pki/validation/untrusted-authorities.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import type { Handlers } from '#node/platform/ipc/port.ts';
import type { RunningProcess } from '#node/platform/runtime/running-process.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { catchUp, type ModelsFeed } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { Outbox } from '#node/storage/pending/outbox.ts';
import { createChallengeHandler } from './acme-challenges.ts';
import { expiryNoticesJob } from './expiry-notices.ts';
import { type KeyLearning, startKeyLearning } from './learning/start-learning.ts';
import { startRenewal } from './start-renewal.ts';

interface Ports extends MailContext {
  readonly feed: ModelsFeed;
  readonly ledger: LedgerPort;
  readonly cluster: Pick<ClusterClient, 'isLeader'>;
  readonly keys: KeysPort;
  readonly fetch: FetchPort;
  readonly directory: UserDirectory;
  readonly outbox: Pick<Outbox, 'record'>;
}

export interface KeyServices
  extends RunningProcess,
    Pick<KeyLearning, 'activateCertificates' | 'importFoundKeys'> {
  readonly handlers: Handlers<KeyRequests>;
  /** The client of the `validate` process, which knows the revocation status. */
  readonly validate: Omit<ValidateClient, 'close'>;
  readonly validator: CertificateValidator;
  readonly untrustedCas: UntrustedCaTracker;
  readonly search: PartnerKeySearch;
  readonly timeStamp: TimeStampProvider;
  readonly provision: ProvisionKeys;
  readonly certificateWaits: CertificateWaits;
}

export function startKeyServices(ports: Ports): KeyServices {
  const { settings, layout, log, nowMs, models, ledger, keys } = ports;
  const shutdown = new ShutdownStack();
  const validate = shutdown.add(createValidateClient(layout));
  const untrustedCas = shutdown.add(trackUntrustedCas(layout, nowMs));
  const validator = createCertificateValidator(models, validate, nowMs, untrustedCas.recordUntrusted);
  const learning = shutdown.add(startKeyLearning({ ...ports, validator }));

  const certificateAuthority = createCertificateAuthority({ ledger, keys }, toCaSettings(settings));
  const isWritable = async (): Promise<boolean> => (await ledger.status()).writable;
  const waitMs = settings.protect.lookupWaitMs;
  const certificateWaits = createCertificateWaits({ ...ports, waitMs, isWritable });
  shutdown.add(startRenewal({ ...ports, certificateAuthority, certificateWaits, isWritable }));

  const forgetSigners = async (): Promise<void> =>
    untrustedCas.prune((address, atMs) => models.erasures.containsErasedAddress(address, atMs));
  shutdown.add(
    startJobs(log, [
      { name: 'forget erased signers', intervalMs: 5000, run: forgetSigners },
      expiryNoticesJob(ports),
    ]),
  );

  const challenges = createChallengeHandler({ ...ports, waitForModels: () => catchUp(ports) });
  const publicHost = (): string | null => publicRootsHost(settings, models);
  return {
    handlers: {
      ...learning.handlers,
      challengeExpected: (message) => challenges.isExpected(message),
      challengeResponse: async (message) => ({ response: await challenges.respond(message) }),
    },
    validate,
    validator,
    untrustedCas,
    search: withDomainKeyDiscovery(createPartnerKeySearch({ ...ports, publicHost }), ports),
    timeStamp: createTimeStampProvider({ ...ports, validator }),
    provision: createKeyProvisioner({ ...ports, certificateAuthority }),
    certificateWaits,
    activateCertificates: learning.activateCertificates,
    importFoundKeys: learning.importFoundKeys,
    stop: shutdown.stop,
  };
}
