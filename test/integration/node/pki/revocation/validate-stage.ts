/** The `validate` process with a real log, real keys and its own CA, all inside the test process. */
import pino from 'pino';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { mailDomainDecider, mailDomainStream } from '#domain/users/mail-domain.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { type CertificateAuthority, createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { startResponderCertificates } from '#node/pki/ca/process-certificates.ts';
import { createKeysClient, type KeysClient } from '#node/pki/keys/client.ts';
import { runKeys } from '#node/pki/keys/process/run-keys.ts';
import { start as startValidate } from '#node/pki/revocation/start.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { start as startFetch } from '#node/platform/fetch/start.ts';
import type { LedgerClient } from '#node/storage/ledger/client.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { subscribeReadModels } from '#node/storage/ledger/models-feed.ts';
import { ReadModels } from '#projections/read-models.ts';
import { freePort } from '#test/support/free-port.ts';
import { SETTINGS, meta as testMeta } from '#test/support/node/pki/ca/scratch-gateway.ts';
import { runningLedger } from '#test/support/node/storage/ledger/running-ledger.ts';

export const meta = () => testMeta({ atMs: Date.now() });

export interface ValidateStage {
  readonly layout: Layout;
  readonly ledger: LedgerClient;
  readonly keys: KeysClient;
  readonly ca: CertificateAuthority;
  /** The OCSP URL. */
  readonly url: string;
  readonly models: ReadModels;
  /** Resolves when `models` has everything that is recorded so far. */
  refresh(): Promise<void>;
  /** Enrols a user, and returns the signing certificate. */
  enroll(name: string): Promise<X509Certificate>;
  /** The certificate of the CA that issued this one. */
  findIssuer(certificate: X509Certificate): X509Certificate;
  stop(): Promise<void>;
}

export async function validateStage(): Promise<ValidateStage> {
  const running = await runningLedger();
  const { layout } = running;
  const ledger = running.client();
  const log = pino({ level: 'silent' });
  const keysProcess = await runKeys(layout, ledger, log);
  const keys = createKeysClient(layout);
  const ca = createCertificateAuthority({ ledger, keys }, SETTINGS);
  await ca.ensure(meta());
  const domainSettings = { enrolAtFirstNeed: true, certificatesPerPerson: 'two', language: 'en' } as const;
  const add = {
    type: 'AddMailDomain',
    domain: 'example.org',
    settings: domainSettings,
    at: Date.now(),
  } as const;
  await execute(ledger, mailDomainDecider, mailDomainStream('example.org'), add, meta());
  const models = new ReadModels();
  const feed = await subscribeReadModels(ledger, models);
  const ports = { ledger, keys };
  const options = { ports, models, node: 'gateway-1', log, nowMs: () => Date.now() };
  const stopResponder = startResponderCertificates({ ...options, folder: layout.ocspResponder });
  const port = await freePort();
  const settings = settingsSchema.parse({
    data: layout.root,
    fetch: { allowPrivate: ['127.0.0.0/8'] },
    validate: { ocsp: { port } },
  });
  const context = { settings, layout, log };
  const processes = [await startFetch(context), await startValidate(context)];
  const refresh = async (): Promise<void> => feed.waitForPosition((await ledger.head()).position);
  return {
    layout,
    ledger,
    keys,
    ca,
    url: `http://127.0.0.1:${port}/`,
    models,
    refresh,
    async enroll(name) {
      const result = await ca.enrol({ address: `${name}@example.org`, name }, meta());
      if (result.kind === 'refused') throw new Error(result.refusal);
      await refresh();
      const known = models.certificates.get(result.smime.signature.certificate);
      return readCertificate(fromBase64Url(known?.facts.der ?? ''));
    },
    findIssuer(certificate) {
      const activeCas = [...models.cas.listActive()];
      const issuer = activeCas
        .map(({ facts }) => readCertificate(fromBase64Url(facts.der)))
        .find((candidate) => certificate.isSignedBy(candidate));
      if (!issuer) throw new Error('no active CA has issued this certificate');
      return issuer;
    },
    async stop() {
      stopResponder();
      for (const instance of processes) await instance.stop();
      await feed.stop();
      keys.close();
      await keysProcess.stop();
      await running.dispose();
    },
  };
}
