/**
 * Outgoing mail without a running gateway. The log, the `keys` process, the CA and every stage up to `protect` are
 * real. Tests use real programs to check what recipients can read.
 */

import assert from 'node:assert/strict';
import { X509Certificate as NodeCertificate } from 'node:crypto';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import type { SpoolHeader, Zone } from '#domain/formats/smtp/envelope.ts';
import type { ProtectedMail } from '#domain/mail/stages.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { partnerKeyDecider, partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import { effectiveCommands } from '#domain/policy/commands/key-commands.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';
import { RULE_SET_STREAM, ruleSetDecider } from '#domain/policy/rules/rule-set-record.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { type Delegation, delegationDecider, delegationStream } from '#domain/users/delegation.ts';
import { userDecider, userStream } from '#domain/users/user.ts';
import { toPartnerKeyDetails } from '#node/formats/crypto/openpgp/partner-key-facts.ts';
import { describeKey } from '#node/formats/crypto/openpgp/public-key.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { createDirectoryCache } from '#node/mail/directory/directory-cache.ts';
import { classify } from '#node/mail/pipeline/classify/gather-facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { CallMain, MainPort } from '#node/mail/pipeline/contracts/requests.ts';
import { decryptMessage } from '#node/mail/pipeline/decrypt/decrypt.ts';
import { offlineKeySearch } from '#node/mail/pipeline/dry-run/dry-run-lookups.ts';
import { INERT_HANDLERS } from '#node/mail/pipeline/dry-run/inert-handlers.ts';
import { parseMail } from '#node/mail/pipeline/parse/parse.ts';
import { planWithFloors } from '#node/mail/pipeline/plan/decide.ts';
import { protectMessage } from '#node/mail/pipeline/protect/protect.ts';
import { createLookupHandlers } from '#node/mail/pipeline/requests/lookup-handlers.ts';
import { rewriteGroups } from '#node/mail/pipeline/rewrite/rewrite.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { provisionOpenPgpKey } from '#node/pki/ca/openpgp-keys.ts';
import { createPdfKeysClient } from '#node/pki/keys/client.ts';
import { createCertificateValidator } from '#node/pki/validation/certificate-validator.ts';
import { callHandlers } from '#node/platform/ipc/port.ts';
import { openMarkStore } from '#node/storage/conversations/mark-store.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { ReadModels } from '#projections/read-models.ts';
import {
  type ScratchGateway,
  SETTINGS,
  scratchGateway,
  meta as scratchMeta,
} from '#test/support/node/pki/ca/scratch-gateway.ts';
import { localValidation } from '#test/support/node/pki/revocation/local-validation.ts';

export const alice = 'alice@example.org';

const meta = (): ReturnType<typeof scratchMeta> => scratchMeta({ atMs: Date.now() });

export interface SendResult {
  /** Each outgoing message with its recipient, including keys that are sent separately. */
  readonly mails: readonly {
    readonly to: string;
    readonly bytes: Buffer;
    readonly kind: 'copy' | 'notice';
  }[];
  readonly mail: ProtectedMail;
}

export interface SendingStage {
  readonly gateway: ScratchGateway;
  readonly models: ReadModels;
  readonly ports: PipelinePorts;
  /** Brings the read models up to date with the log. */
  refresh(): Promise<void>;
  publish(ruleSet: object): Promise<void>;
  /** `text` is the whole message; line endings may be LF. */
  send(
    text: string,
    to: readonly string[],
    from?: string | null,
    zone?: Zone,
    spooled?: Partial<SpoolHeader>,
  ): Promise<SendResult>;
  /** Imports an external user's OpenPGP key as an operator. */
  trust(publicKey: Uint8Array): Promise<void>;
  /** Imports a PEM certificate as an operator. */
  importCertificate(pem: Uint8Array): Promise<void>;
  /** Starts a minute ago and lasts an hour. */
  appointDeputy(delegation: Partial<Delegation> & Pick<Delegation, 'address' | 'deputy'>): Promise<void>;
  /** Removes the user's seat. */
  withdraw(address: string): Promise<void>;
  stop(): Promise<void>;
}

export async function sendingStage(): Promise<SendingStage> {
  const gateway = await scratchGateway();
  const { ledger, keys } = gateway.ports;
  const models = new ReadModels();
  const ca = createCertificateAuthority(gateway.ports, SETTINGS);
  const refresh = async (): Promise<void> => {
    for (const event of await gateway.events()) if (event.position > models.position) models.apply(event);
  };
  const publish: SendingStage['publish'] = async (ruleSet) => {
    const parsed = parseRuleSet({ version: 1, ...ruleSet });
    assert.ok('ruleSet' in parsed, JSON.stringify(parsed));
    const at = Date.now();
    const save = { type: 'SaveRuleSetDraft', book: parsed.ruleSet, at } as const;
    await execute(ledger, ruleSetDecider, RULE_SET_STREAM, save, meta());
    await execute(ledger, ruleSetDecider, RULE_SET_STREAM, { type: 'PublishRuleSetDraft', at }, meta());
    await refresh();
  };
  await ca.ensure(meta());
  await publish(DEFAULT_RULE_SET);
  const nowMs = (): number => Date.now();
  const fetch = { searchDirectory: () => assert.fail('no directory here') };
  const lookups = createLookupHandlers({
    models,
    keys,
    validator: createCertificateValidator(models, localValidation(nowMs), nowMs),
    directory: createDirectoryCache({ models, fetch, keys, nowMs }),
    settings: { hostname: 'gw.example.org' },
    conversations: openMarkStore(gateway.layout.conversations, nowMs),
    async provision(address, method) {
      if (!models.users.mayHaveSeat(address)) return;
      const user = { address, name: 'Alice', isOnDemand: true };
      if (method === 'smime') await ca.enrol(user, meta());
      else await provisionOpenPgpKey(gateway.ports, { ...user, language: 'en' }, meta());
      await refresh();
    },
    findDeliveries: () => assert.fail('no traces here'),
    search: offlineKeySearch(models),
    importFoundKeys: async () => {},
    timeStamp: () => assert.fail('no time stamp here'),
    findListenerOrganisation: () => null,
    nowMs,
  });
  const callMain = callHandlers<MainPort>({ ...lookups, ...INERT_HANDLERS }) as unknown as CallMain;
  const settings = {
    layout: gateway.layout,
    node: 'gateway-1',
    hostname: 'gw.example.org',
    isRendererEnabled: false,
    upstreamGatewayListeners: ['scanned'],
  };
  const pdfKeys = createPdfKeysClient(gateway.layout);
  const ports = { settings, callMain, keys, pdfKeys, progressEntries: new Set() } as unknown as PipelinePorts;
  let messageCount = 0;

  return {
    gateway,
    models,
    ports,
    refresh,
    publish,
    async send(text, to, from = alice, zone = 'inside', spooled = {}) {
      messageCount += 1;
      const octets = toOctets(Buffer.from(text.replace(/\r?\n/g, '\r\n'), 'latin1'));
      const header = {
        v: 1,
        spoolId: `mail-${messageCount}`,
        envelope: { sender: from, recipients: to.map((address) => ({ address })), dsn: {} },
        session: { zone, listener: zone, receivedAtMs: Date.now(), tls: null },
        ...spooled,
      } as unknown as SpoolHeader;
      const parsed = parseMail({ header, octets });
      assert.ok(parsed.kind === 'continue');
      const { published } = models.policy;
      assert.ok(published);
      const policy = { ruleSet: compileRuleSet(published.book) };
      const { mail, facts } = await classify(
        parsed.value,
        async (request) => ({
          facts: await callMain('facts', { ...request, cachedRuleSets: [] }),
          policy,
          getPolicy: () => policy,
        }),
        (addresses) => callMain('lookUpUsers', { addresses }),
        undefined,
        pdfKeys,
      );
      const decrypted = await decryptMessage(mail, facts, () => published.book, ports);
      const planned = { ...decrypted, ...planWithFloors(decrypted, () => policy.ruleSet) };
      const commands = new Set(Object.values(effectiveCommands(published.book.commands)).flat());
      const { autocrypt = true, detachKeys = false, unpackWinmail } = published.book;
      const rewritePolicy = {
        commands: () => commands,
        autocrypt,
        detachKeys: () => detachKeys,
        unpackWinmail: () => unpackWinmail,
      };
      const rewritten = await rewriteGroups(
        planned,
        { passwords: new Map(), mailboxes: new Map() },
        facts,
        rewritePolicy,
        ports,
      );
      const protectedMessage = await protectMessage(rewritten, facts, commands, ports);
      const copies = protectedMessage.outgoing.flatMap(({ recipients, chunks }) => {
        const bytes = Buffer.from(concatChunks(chunks));
        return recipients.map(({ address }) => ({ to: address, bytes, kind: 'copy' as const }));
      });
      const notices = protectedMessage.notices.map((notice) => ({
        to: notice.to,
        bytes: Buffer.from(concatChunks(notice.chunks)),
        kind: 'notice' as const,
      }));
      for (const queued of [...copies, ...notices])
        assert.equal(parseMime(toOctets(queued.bytes)).kind, 'continue');
      return { mails: [...copies, ...notices], mail: protectedMessage };
    },
    async trust(publicKey) {
      const key = await describeKey(publicKey, Date.now());
      const { fingerprint } = key;
      const facts = toPartnerKeyDetails(key);
      const command = {
        type: 'ImportPartnerKey',
        origin: 'operator',
        fingerprint,
        ...facts,
        at: Date.now(),
      } as const;
      await execute(ledger, partnerKeyDecider, partnerKeyStream(fingerprint), command, meta());
      await refresh();
    },
    async importCertificate(pem) {
      const certificate = readCertificate(new NodeCertificate(pem).raw);
      const facts = toCertificateDetails(certificate, null);
      const command = {
        type: 'ImportCertificate',
        ...facts,
        origin: 'operator',
        keyKnownFor: [],
        at: Date.now(),
      } as const;
      await execute(ledger, certificateDecider, certificateStream(facts.sha256), command, meta());
      await refresh();
    },
    async appointDeputy(delegation) {
      const at = Date.now();
      const time = { from: at - 60_000, until: at + 3_600_000 };
      const command = {
        type: 'AppointDelegate',
        ...time,
        keepsMail: true,
        withPrivate: false,
        ...delegation,
        at,
      } as const;
      await execute(ledger, delegationDecider, delegationStream(delegation.address), command, meta());
      await refresh();
    },
    async withdraw(address) {
      const at = Date.now();
      const enrol = { type: 'EnrolPerson', address, name: '', language: 'en', at } as const;
      await execute(ledger, userDecider, userStream(address), enrol, meta());
      await execute(ledger, userDecider, userStream(address), { type: 'RemoveUser', at }, meta());
      await refresh();
    },
    stop() {
      pdfKeys.close();
      return gateway.stop();
    },
  };
}
