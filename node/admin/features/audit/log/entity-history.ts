/** Collects the events that concern one certificate, key, user, domain, rule or operator. */

import { stringify } from 'yaml';
import type { StoredEvent } from '#consensus/event-log.ts';
import { credentialsStream } from '#domain/admin/operators/credentials.ts';
import { operatorStream } from '#domain/admin/operators/operator.ts';
import { addressKey } from '#domain/formats/address/address.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { dkimStream } from '#domain/mail/dkim/dkim-keys.ts';
import { noticeTemplateStream } from '#domain/partners/notices/notice-template.ts';
import { pdfAccessStream } from '#domain/partners/pdf/pdf-access.ts';
import { pdfPairStream } from '#domain/partners/pdf/pdf-pair.ts';
import { templateStream } from '#domain/partners/pdf/template-record.ts';
import { webmailAccountStream } from '#domain/partners/webmail/webmail-account.ts';
import { certificateStream } from '#domain/pki/certificates/certificate.ts';
import { anchorStream } from '#domain/pki/certificates/trust-anchor.ts';
import { discoveredDomainStream } from '#domain/pki/discovery/discovered-domain.ts';
import { domainPublicationStream } from '#domain/pki/discovery/domain-publication.ts';
import { exportStream } from '#domain/pki/keys/key-export.ts';
import { keyStream } from '#domain/pki/keys/key-record.ts';
import { partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import { keyAssignmentStream } from '#domain/pki/partners/key-assignments.ts';
import { partnerStream } from '#domain/pki/partners/partner.ts';
import { type RuleSetEvent, ruleSetDecider, ruleSetStream } from '#domain/policy/rules/rule-set-record.ts';
import { delegationStream } from '#domain/users/delegation.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { mailDomainStream } from '#domain/users/mail-domain.ts';
import { userStream } from '#domain/users/user.ts';
import {
  findCertificate,
  fingerprintFromId,
} from '#node/admin/features/pki/certificates/known-certificates.ts';
import { parseAddressInput, parseDomainInput } from '#node/admin/features/users/users/parse-address.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { Entity, RuleChange } from './audit-types.ts';

interface HistoryEntry {
  readonly event: StoredEvent;
  readonly rule: RuleChange | null;
}

/** Oldest first; empty for an unknown entity. */
export async function loadEntityHistory(
  ledger: Pick<LedgerPort, 'readStream'>,
  models: ReadModels,
  entity: Entity,
): Promise<HistoryEntry[]> {
  const events: StoredEvent[] = [];
  for (const stream of new Set(entityStreams(models, entity)))
    events.push(...(await ledger.readStream(stream)));
  events.sort((a, b) => Number(a.position - b.position));
  return entity.of === 'rule'
    ? findRuleChanges(events, entity.id)
    : events.map((event) => ({ event, rule: null }));
}

function entityStreams(models: ReadModels, { of: entityKind, id, organisation }: Entity): string[] {
  switch (entityKind) {
    case 'certificate':
    case 'key':
      return keyStreams(models, id);
    case 'person':
      return addressStreams(models, parseAddressInput(id));
    case 'domain': {
      const domain = parseDomainInput(id);
      return [
        ...DOMAIN_STREAMS.map((toStreamName) => toStreamName(domain)),
        ...addressStreams(models, domainKeysAddress(domain)),
      ];
    }
    case 'rule':
      return [ruleSetStream(organisation ?? null)];
    case 'operator':
      return [operatorStream(id), credentialsStream(id)];
  }
}

const DOMAIN_STREAMS = [
  mailDomainStream,
  dkimStream,
  domainPublicationStream,
  discoveredDomainStream,
  keyAssignmentStream,
  partnerStream,
  templateStream,
  noticeTemplateStream,
];

function addressStreams(models: ReadModels, address: string): string[] {
  const key = addressKey(address);
  const pairs = [...models.pdf.pairs()].filter(({ recipient }) => recipient === key);
  return [
    ...[userStream, delegationStream, partnerStream, keyAssignmentStream].map((toStreamName) =>
      toStreamName(address),
    ),
    ...models.ownKeys.listByAddress(address).flatMap(({ facts }) => privateKeyStreams(facts.keyId)),
    ...models.certificates.listByAddress(address).map(({ facts }) => certificateStream(facts.sha256)),
    ...models.partnerKeys.listByAddress(address).map(({ fingerprint }) => partnerKeyStream(fingerprint)),
    ...pairs.flatMap(({ sender }) => [pdfPairStream(sender, address), pdfAccessStream(sender, address)]),
    ...models.webmail.listAccounts(address).map(({ suffix }) => webmailAccountStream(address, suffix)),
  ];
}

const privateKeyStreams = (keyId: string): string[] => [keyStream(keyId), exportStream(keyId)];

/** `id` is `smime/<SHA-256>`, `openpgp/<fingerprint>` or a private key ID. A certificate and its key share one history. */
function keyStreams(models: ReadModels, id: string): string[] {
  const fingerprint = fingerprintFromId(id);
  const ownKey = models.ownKeys.get(fingerprint)?.facts;
  if (ownKey) {
    const userCertificates =
      ownKey.owner.kind === 'person' ? models.certificates.listByAddress(ownKey.owner.address) : [];
    const keyCertificates = userCertificates.filter(({ facts }) => facts.keyId === ownKey.keyId);
    return [
      ...privateKeyStreams(ownKey.keyId),
      ...keyCertificates.map(({ facts }) => certificateStream(facts.sha256)),
    ];
  }
  const keyIds = [
    findCertificate(models, fingerprint)?.facts.keyId ?? [],
    models.ownKeys.listByFingerprint(fingerprint).map(({ facts }) => facts.keyId),
  ].flat();
  return [
    certificateStream(fingerprint),
    anchorStream(fingerprint),
    partnerKeyStream(fingerprint),
    ...keyIds.flatMap(privateKeyStreams),
  ];
}

interface RuleVersion {
  readonly text: string;
  /** Starts at 1. If the rule set has no such rule, it is 0 and `text` is empty. */
  readonly position: number;
}

/** The publications that added, changed, moved or removed the named rule. */
function findRuleChanges(events: readonly StoredEvent[], name: string): HistoryEntry[] {
  const changes: HistoryEntry[] = [];
  let previous: RuleVersion = { text: '', position: 0 };
  for (const event of events) {
    if (event.kind !== 'RuleBookPublished') continue;
    const published = decodeEvent<RuleSetEvent>(ruleSetDecider, event);
    const rules = 'book' in published ? published.book.rules : [];
    const rulePosition = rules.findIndex((rule) => rule.name === name) + 1;
    const text =
      rulePosition === 0 ? '' : stringify(rules[rulePosition - 1], { aliasDuplicateObjects: false });
    const current = { text, position: rulePosition };
    const kind = classifyChange(previous, current);
    if (kind === null) continue;
    changes.push({ event, rule: { kind, place: rulePosition, before: previous.text, after: text } });
    previous = current;
  }
  return changes;
}

function classifyChange(previous: RuleVersion, current: RuleVersion): RuleChange['kind'] | null {
  if (previous.text === current.text) return previous.position === current.position ? null : 'moved';
  if (previous.position === 0) return 'added';
  return current.position === 0 ? 'removed' : 'changed';
}
