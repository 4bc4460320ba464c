/** All that is known of one recipient: how mail to it can be protected, and how it is spoken to. */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { Language } from '#domain/kernel/language.ts';
import { isRewrittenSender } from '#domain/mail/author.ts';
import { type PdfFacts, pdfFactsOf } from '#domain/partners/pdf/pdf-facts.ts';
import { webmailFactsOf } from '#domain/partners/webmail/webmail-facts.ts';
import { capabilitiesInUse, exactProfile } from '#domain/pki/partners/partner.ts';
import { UNLISTED } from '#domain/policy/facts.ts';
import type { AlgorithmIdentifier } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import type { FactsQuestion, RecipientKeys } from '#node/mail/protect/pipeline/facts.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { clientKeysOf } from './client-keys.ts';
import { asDemanded } from './exact-profile.ts';
import type { PartnerKeySearch } from './key-search.ts';
import { decryptCertificates, decryptOpenPgpKeys } from './own-keys.ts';
import { certificateFor, type Found, type Judge, openPgpKeyFor } from './partner-choice.ts';
import type { PeopleDirectory } from './people-directory.ts';
import type { Ruling } from './ruling.ts';

interface RecipientPorts {
  readonly models: ReadModels;
  readonly judge: Judge;
  readonly directory: PeopleDirectory;
  readonly search: Pick<PartnerKeySearch, 'saidOf'>;
  readonly nowMs: () => number;
}

/** To encrypt to. */
export const partnerKeysOf = async (
  { models, judge }: Pick<RecipientPorts, 'models' | 'judge'>,
  address: string,
  nowMs: number,
): Promise<{ certificate: Found; openPgp: Found }> => ({
  certificate: await certificateFor(models, address, judge, nowMs),
  openPgp: await openPgpKeyFor(models, address, nowMs),
});

export async function recipientKeys(
  ports: RecipientPorts,
  question: FactsQuestion,
  ruling: Ruling,
  address: string,
): Promise<RecipientKeys> {
  const { models } = ports;
  const nowMs = ports.nowMs();
  const names = models.reach.namesOf(address);
  const exact = names.map((name) => exactProfile(models.partners.inForce(name))).find((one) => one !== null);
  const found = await partnerKeysOf(ports, address, nowMs);
  const { certificate, openPgp } = exact ? asDemanded(found, exact) : found;
  const isOurs = ruling.isOurs(address);
  return {
    address,
    language: languageOf(models, address),
    notices: models.notices.templateFor(address, models.people.organisationOf(address))?.[
      languageOf(models, address)
    ],
    ruleBook: ruling.of(address),
    isOurs,
    enrolled: isOurs && models.people.person(address) !== null,
    senderIsOther: ruling.isOther(address),
    person: ruling.comesBack(address) ? UNLISTED : ports.directory.about(address),
    comesBack: ruling.comesBack(address),
    certificate: certificate.found,
    whyNoCertificate: certificate.why,
    ...(certificate.unchecked && { failedLookup: certificate.unchecked }),
    capabilities: names.map((name) => capabilitiesOf(models, name)).find((known) => known !== null) ?? null,
    form: names.map((name) => models.partners.inForce(name).form).find((known) => known !== undefined),
    openPgpKey: openPgp.found,
    whyNoOpenPgpKey: openPgp.why,
    ...(isOurs && { client: await clientKeysOf(models, address, ports.judge, nowMs) }),
    keySearch: ports.search.saidOf(address),
    // `name+tag@` is the same person: only the keys of others must not open a mail.
    decryptCertificates: names.flatMap((name) => decryptCertificates(models, name)),
    decryptOpenPgp: names.flatMap((name) => decryptOpenPgpKeys(models, name)),
    pdf: pdfFacts(models, question, ruling, address, nowMs),
    ...webmailFacts(models, question, ruling, address),
    ...(exact && { exactProfile: exact }),
  };
}

function capabilitiesOf(models: ReadModels, address: string): AlgorithmIdentifier[] | null {
  const known = capabilitiesInUse(models.partners.inForce(address));
  return (
    known?.map(({ oid, parameters }) => ({
      oid,
      parameters: parameters === null ? null : fromBase64Url(parameters),
    })) ?? null
  );
}

export const languageOf = (models: ReadModels, address: string): Language =>
  models.people.domainOf(address)?.settings.language ?? 'en';

/** Never somebody outside whose mail is passed on. */
const isToldPasswords = (sender: string | null, ruling: Ruling): boolean =>
  sender !== null && !isRewrittenSender(sender) && ruling.isOurs(sender);

function webmailFacts(
  { webmail }: ReadModels,
  { sender, zone, receivedAtMs: receivedAt }: FactsQuestion,
  ruling: Ruling,
  recipient: string,
): Pick<RecipientKeys, 'webmail'> {
  if (!webmail.hasServers()) return {};
  const servers = webmail.servers().length;
  const senderIsOurs = isToldPasswords(sender, ruling);
  const account = webmail.account(recipient);
  return {
    webmail: webmailFactsOf({
      ...{ sender, senderIsOurs, zone, receivedAt, account, servers },
      policy: webmail.policy,
    }),
  };
}

function pdfFacts(
  models: ReadModels,
  question: FactsQuestion,
  ruling: Ruling,
  recipient: string,
  nowMs: number,
): PdfFacts {
  const { sender, zone, receivedAtMs } = question;
  const pairSender = models.pdf.senderOfPair(sender ?? '', models.people.organisationOf(sender ?? ''));
  return pdfFactsOf({
    sender,
    senderIsOurs: isToldPasswords(sender, ruling),
    zone,
    pair: models.pdf.pair(pairSender, recipient),
    invitation: models.pdf.invitation(pairSender, recipient),
    receivedAt: receivedAtMs,
    at: nowMs,
  });
}
