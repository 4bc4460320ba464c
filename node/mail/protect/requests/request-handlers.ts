/** The main thread's answers to what mails ask: facts from the read models, all of one log position. */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { type Author, authorOf, type OurPeople, strangerOf } from '#domain/mail/author.ts';
import { fieldsAskedBy } from '#domain/policy/decision-record.ts';
import type { SignMethod } from '#domain/policy/facts.ts';
import { reason } from '#domain/policy/reasons.ts';
import type { RuleBook } from '#domain/policy/rule-book.ts';
import { cloudWaysOf, organisationOfCloud, peopleOfCloud } from '#node/mail/protect/cloud/cloud-routes.ts';
import type { FoundKeys } from '#node/mail/protect/pipeline/contracts/discovered-keys.ts';
import type { PartnerKeySearch } from '#node/pki/key-search/partner-key-search.ts';
import { keysToSend } from '#node/pki/keyring/keys-to-send.ts';
import { openPgpSigners } from '#node/pki/keyring/openpgp-signers.ts';
import { type ProvisionKeys, presentOpenPgpKey, signingKeysOf } from '#node/pki/keyring/signing-keys.ts';
import type { TimeStampProvider } from '#node/pki/time-stamps/time-stamp-client.ts';
import type { CertificateValidator } from '#node/pki/validation/port.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type PeopleDirectory, senderPerson } from '../directory/user-directory.ts';
import type { Learn } from '../key-learning/learn-capabilities.ts';
import type { KeepOpenPgpKey } from '../key-learning/store-openpgp-key.ts';
import { mailSigning } from '../notices/system-mail.ts';
import type { AnswerPdfPassword } from '../pdf/pdf-passwords.ts';
import type {
  AlertTurn,
  FactsAnswer,
  FactsQuestion,
  Questions,
  RecipientKeys,
  TakeBackQuestion,
} from '../pipeline/contracts/requests.ts';
import type { AnswerMailbox } from '../webmail/mailbox-requests.ts';
import type { ChallengeAnswers } from './acme-challenges.ts';
import { type Ruling, rulingOf } from './policy-scope.ts';
import { absenceOf, languageOf, partnerKeysOf, recipientKeys } from './recipient-facts.ts';

const ALERTS_MAX = 20;
const COUNTED_MAX = 10_000; // Addresses and rules within the hour; beyond it the oldest begin anew.

export interface AnswerPorts {
  readonly models: ReadModels;
  readonly judge: CertificateValidator;
  readonly directory: PeopleDirectory;
  readonly provision: ProvisionKeys;
  readonly learn: Learn;
  readonly keepOpenPgpKey: KeepOpenPgpKey;
  readonly areKept: (ids: readonly string[]) => Promise<boolean>;
  readonly pdfPassword: AnswerPdfPassword;
  readonly mailbox: AnswerMailbox;
  readonly takeBack: (letters: TakeBackQuestion) => Promise<boolean>;
  readonly search: Omit<PartnerKeySearch, 'hasNewKeys' | 'refresh'>;
  /** Resolves when the read models know them. */
  readonly keepFound: (found: FoundKeys) => Promise<void>;
  readonly timeStamp: TimeStampProvider;
  readonly challenges: ChallengeAnswers;
  /** The organisation whose mail server alone may use a listener; null: any may. */
  readonly organisationOfListener: (listener: string) => string | null;
  readonly nowMs: () => number;
}

type Answers = { [Q in keyof Questions]: (params: Questions[Q][0]) => Promise<Questions[Q][1]> };

export function answersTo(ports: AnswerPorts): (question: string, params: unknown) => Promise<unknown> {
  const turnOf = alertTurns(ports.nowMs);
  const answers: Answers = {
    challengeExpected: (mail) => ports.challenges.isExpected(mail),
    challengeResponse: async (mail) => ({ response: await ports.challenges.respond(mail) }),
    facts: (params) => factsOf(ports, params),
    people: async ({ addresses }) => {
      await ports.directory.ask(addresses);
      return null;
    },
    signingKeys: (params) => signingKeysOf(ports, params),
    keysToSend: (params) => keysToSend(ports, params.address, params.kinds),
    signer: (params) => ports.judge.validateSigner(params),
    timeStamp: (params) => ports.timeStamp(params),
    announced: async (params) => {
      ports.learn(params);
      return null;
    },
    sentKey: async (params) => {
      ports.keepOpenPgpKey(params);
      return null;
    },
    areKept: ({ ids }) => ports.areKept(ids),
    keySources: async ({ address, methods }) => {
      const { sources: all, waitMs } = ports.models.keySearch.search;
      const sources = ports.search.sourcesFor(address, methods);
      const hasKey = all.length > 0 && sources.length === 0 && (await possibleNow(ports, address)).length > 0;
      return { sources, waitMs, hasKey };
    },
    askKeySource: ({ source, address, withinMs }) => ports.search.ask(source, address, withinMs),
    partnerKey: async ({ fingerprint }) => {
      const known = ports.models.partnerKeys.get(fingerprint);
      return known && known.status !== 'revoked' ? fromBase64Url(known.facts.publicKey) : null;
    },
    foundKeys: async (found) => {
      if (found.certificates.length + found.openPgp.length > 0) await ports.keepFound(found);
      if (found.mail) ports.search.used(found.source, found.address);
      return { possible: await possibleNow(ports, found.address) };
    },
    pdfPassword: (params) => ports.pdfPassword(params),
    mailbox: (params) => ports.mailbox(params),
    takeBack: (params) => ports.takeBack(params),
    alertTurn: async ({ to, rules }) => turnOf(to, rules),
    openPgpSigners: async (params) => openPgpSigners(ports.models, params),
    mailSigning: async ({ version }) => {
      const signing = mailSigning(ports.models);
      return signing.version === version ? null : signing;
    },
  };
  return (question, params) => {
    if (!Object.hasOwn(answers, question)) throw new Error(`no answer to ${question}`);
    return answers[question as keyof Answers](params as never);
  };
}

const NOT_FROM_INSIDE: Author = { address: null, whyNot: reason('cause.notFromInside') };

/** Judging a certificate may wait for a CRL; when the log went on meanwhile, the facts are gathered again. */
async function factsOf(ports: AnswerPorts, question: FactsQuestion): Promise<FactsAnswer> {
  const { models } = ports;
  for (;;) {
    const { position } = models;
    const { listener = '', cloud } = question;
    const boundTo = cloud ? organisationOfCloud(models, cloud) : ports.organisationOfListener(listener);
    const ruling = rulingOf(models, question, boundTo);
    const facts = policyFacts(models, question, ruling, ports.nowMs());
    const sender = facts.author.address ?? question.sender;
    const keysOf = (of: string): Promise<RecipientKeys> =>
      recipientKeys(ports, { ...question, sender }, ruling, of);
    const recipients = await Promise.all(
      question.recipients.map(async (address) => ({
        ...(await keysOf(address)),
        absent: await absenceOf(models, address, question, ruling, keysOf),
      })),
    );
    if (models.position !== position) continue;
    return {
      ...facts,
      senderPerson: senderPerson(ports.directory, question, facts.author, facts.sender?.isOurs === true),
      knowledge: `${position} ${ports.judge.revision}`,
      recipients,
    };
  }
}

function policyFacts(
  models: ReadModels,
  question: FactsQuestion,
  ruling: Ruling,
  nowMs: number,
): Omit<FactsAnswer, 'recipients' | 'knowledge' | 'senderPerson'> {
  const { sender, claim, zone } = question;
  const mayBeBy = peopleOfCloud(models, question.cloud);
  const people: OurPeople = {
    isOurs: (address) => ruling.isOurs(address) && mayBeBy(address),
    isPerson: (address) => models.people.person(address) !== null,
  };
  const author = zone === 'inside' ? authorOf(claim, sender, people) : NOT_FROM_INSIDE;
  const person = author.address ?? sender;
  return {
    position: models.position.toString(),
    ruleBook: ruling.ruleBook,
    newRuleBooks: ruling.newRuleBooks,
    ...ruling.owners,
    draftFields: [...models.policy.drafts()].flatMap(fieldsOf),
    pdfPolicy: models.pdf.policy,
    ...(models.webmail.hasServers() && { webmailReset: models.webmail.policy.resetCommand }),
    sender:
      sender === null
        ? null
        : {
            address: sender,
            isOurs: people.isOurs(sender),
            enrolled: people.isOurs(sender) && people.isPerson(sender),
          },
    author,
    authorKey: author.address === null ? null : presentOpenPgpKey(models, author.address, nowMs),
    senderLanguage: person !== null && people.isOurs(person) ? languageOf(models, person) : null,
    senderNotices:
      person !== null && people.isOurs(person)
        ? models.notices.templateFor(person, models.people.organisationOf(person))
        : undefined,
    stranger: zone === 'inside' ? strangerOf(claim, sender, author, people) : null,
    cloud: cloudWaysOf(models.cloudServers, question),
  };
}

async function possibleNow(ports: AnswerPorts, address: string): Promise<SignMethod[]> {
  const { certificate, openPgp } = await partnerKeysOf(ports, address, ports.nowMs());
  return [
    ...(certificate.found ? (['smime'] as const) : []),
    ...(openPgp.found ? (['openpgp'] as const) : []),
  ];
}

const fieldsOfBooks = new WeakMap<RuleBook, readonly string[]>();

/**
 * Header fields that a rule book asks about.
 * A large book takes long enough to be read once only.
 */
function fieldsOf(book: RuleBook | undefined): readonly string[] {
  if (!book) return [];
  const known = fieldsOfBooks.get(book) ?? [...fieldsAskedBy(book)];
  fieldsOfBooks.set(book, known);
  return known;
}

/**
 * How many alerts somebody gets of the same rules within an hour: ten thousand mails of a careless program must not become ten
 * thousand notices. The last one before the pause says so, and until when.
 *
 * In memory: a restart begins a new hour.
 */
function alertTurns(nowMs: () => number): (to: string, rules: string) => AlertTurn {
  const counted = boundedCache<{ readonly sinceMs: number; count: number }>(COUNTED_MAX);
  return (to, rules) => {
    const key = `${to}\n${rules}`;
    const atMs = nowMs();
    let hour = counted.get(key);
    if (!hour || atMs - hour.sinceMs >= HOUR_MS) {
      hour = { sinceMs: atMs, count: 0 };
      counted.set(key, hour);
    }
    hour.count += 1;
    if (hour.count < ALERTS_MAX) return { kind: 'tell' };
    if (hour.count > ALERTS_MAX) return { kind: 'silent' };
    return { kind: 'pause', count: ALERTS_MAX, untilMs: hour.sinceMs + HOUR_MS };
  };
}
