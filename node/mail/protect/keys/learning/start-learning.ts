/** Starts learning the keys, certificates and capabilities of external users from their messages and from key servers. */

import type { MailContext } from '#node/mail/context/context.ts';
import type { FoundKeys } from '#node/mail/pipeline/contracts/discovered-keys.ts';
import type { KeyRequests } from '#node/mail/pipeline/contracts/requests.ts';
import type { CertificateValidator } from '#node/pki/validation/port.ts';
import type { Handlers } from '#node/platform/ipc/port.ts';
import type { RunningProcess } from '#node/platform/runtime/running-process.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { Outbox } from '#node/storage/pending/outbox.ts';
import { createCertificateActivation } from './activate-certificates.ts';
import { createCapabilityLearner, toStoredCapabilities } from './learn-capabilities.ts';
import { awaitSignerImports, createStoredKeyCheck, type PendingKeys } from './pending-keys.ts';
import { createCertificateImporter } from './store-certificate.ts';
import { createFoundKeyImporter } from './store-found-keys.ts';
import { createOpenPgpKeyImporter } from './store-openpgp-key.ts';
import { createFirstUseHandler, isEligibleForFirstUse } from './trust-on-first-use.ts';

interface Ports extends Pick<MailContext, 'layout' | 'node' | 'models' | 'feed' | 'nowMs' | 'log'> {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append' | 'head'>;
  readonly outbox: Pick<Outbox, 'record'>;
  readonly validator: CertificateValidator;
}

export interface KeyLearning extends RunningProcess {
  readonly handlers: Handlers<Omit<KeyRequests, 'challengeExpected' | 'challengeResponse'>>;
  /** Resolves when the certificates that these recipients have just sent can be used. */
  readonly activateCertificates: (recipients: readonly string[]) => Promise<void>;
  readonly importFoundKeys: (found: FoundKeys) => Promise<void>;
}

export function startKeyLearning(ports: Ports): KeyLearning {
  const shutdown = new ShutdownStack();
  const learnCapabilities = createCapabilityLearner(ports);
  const activation = shutdown.add(createCertificateActivation({ ...ports, learnCapabilities }));
  shutdown.add(startJobs(ports.log, [activation.job]));
  const pendingImports: PendingKeys = new Map();
  const importPorts = { ...ports, pendingImports };
  const importCertificate = createCertificateImporter({
    ...importPorts,
    keepInactive: activation.keepInactive,
  });
  const importOpenPgpKey = createOpenPgpKeyImporter(importPorts);
  const areKeysStored = createStoredKeyCheck(importPorts);
  return {
    handlers: {
      announceSigner(announcement) {
        const { capabilities, untrustedSigner } = announcement;
        if (capabilities && !untrustedSigner)
          void learnCapabilities({ ...announcement, capabilities: toStoredCapabilities(capabilities) });
        importCertificate(announcement);
        return null;
      },
      recordReceivedKey(key) {
        importOpenPgpKey(key);
        return null;
      },
      isEligibleForFirstUse: ({ address, id }) => isEligibleForFirstUse(ports.models, address, id),
      trustOnFirstUse: createFirstUseHandler(ports),
      areKeysStored: ({ ids }) => areKeysStored(ids),
    },
    async activateCertificates(recipients) {
      await awaitSignerImports(importPorts, recipients);
      await activation.activateFor(recipients);
    },
    importFoundKeys: createFoundKeyImporter(ports),
    stop: shutdown.stop,
  };
}
