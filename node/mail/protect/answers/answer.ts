/** The main thread's answers to what mails ask: facts from the read models, all of one log position. */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { type Author, authorOf, type OurPeople, strangerOf } from '#domain/mail/author.ts';
import type { SignatureProblem } from '#domain/mail/verdict.ts';
import type { SignMethod } from '#domain/policy/facts.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { cloudWaysOf, organisationOfCloud, peopleOfCloud } from '#node/mail/protect/cloud/cloud-ways.ts';
import type { FoundKeys } from '#node/mail/protect/pipeline/brought-keys.ts';
import type {
  FactsAnswer,
  FactsQuestion,
  Questions,
  RecipientKeys,
  SignerAnswer,
  SignerQuestion,
  TimeStampAnswer,
  TimeStampQuestion,
} from '#node/mail/protect/pipeline/facts.ts';
import type { MailboxAnswer, MailboxQuestion } from '#node/mail/protect/pipeline/mailbox-question.ts';
import type { PdfPasswordAnswer, PdfPasswordQuestion } from '#node/mail/protect/pipeline/pdf-question.ts';
import type { TakeBackQuestion } from '#node/mail/protect/pipeline/take-back-question.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { absenceOf } from './absence.ts';
import { alertTurns } from './alert-turns.ts';
import type { ChallengeAnswers } from './challenges.ts';
import { fieldsOf } from './draft-fields.ts';
import type { KeepOpenPgpKey } from './keep-openpgp-key.ts';
import type { PartnerKeySearch } from './key-search.ts';
import { keysToSend } from './keys-to-send.ts';
import type { Learn } from './learn.ts';
import { mailSigning } from './mail-signing.ts';
import { openPgpSigners } from './openpgp-signers.ts';
import { type PeopleDirectory, senderPerson } from './people-directory.ts';
import { languageOf, partnerKeysOf, recipientKeys } from './recipient-keys.ts';
import { type Ruling, rulingOf } from './ruling.ts';
import { type Equip, presentOpenPgpKey, signingKeysOf } from './signing-keys.ts';

/** Judges certificates by path, time, usage and revocation; remembers its verdicts for a while. */
export interface CertificateJudge {
  /** Another one whenever earlier verdicts may not count any more. */
  readonly revision: string;
  /** Rejects with `LookupFailed` when its CA cannot be reached, and with `unavailable` when `validate` is down. */
  mayEncrypt(certificate: KnownCertificate): Promise<boolean>;
  /** Whatever its path, where somebody vouches for it. Nobody's silence counts against it. */
  isRevoked(certificate: KnownCertificate): Promise<boolean>;
  /** The path of a certificate that is not known yet, leaf first. `others`: what came along, in DER. */
  pathToEncrypt(certificate: Uint8Array, others: readonly Uint8Array[]): Promise<PathToEncrypt>;
  judgeSigner(question: SignerQuestion): Promise<SignerAnswer>;
}

export interface PathToEncrypt {
  /** To a trusted authority, leaf first; null: there is none. */
  readonly path: readonly X509Certificate[] | null;
  /** Why nothing may be encrypted to it now; null: it may. */
  readonly problem: SignatureProblem | null;
  /** A missing CA certificate could not be fetched, so there may be a path later. */
  readonly isIssuerUnavailable?: true;
}

/** Finds or makes the password of a PDF. */
export type AnswerPdfPassword = (question: PdfPasswordQuestion) => Promise<PdfPasswordAnswer>;

/** Finds the mailbox of a partner, or opens one. */
export type AnswerMailbox = (question: MailboxQuestion) => Promise<MailboxAnswer>;

/** Gets a time stamp for a signature from one of the servers that are set. */
export type AnswerTimeStamp = (question: TimeStampQuestion) => Promise<TimeStampAnswer>;

export interface AnswerPorts {
  readonly models: ReadModels;
  readonly judge: CertificateJudge;
  readonly directory: PeopleDirectory;
  readonly equip: Equip;
  readonly learn: Learn;
  readonly keepOpenPgpKey: KeepOpenPgpKey;
  readonly areKept: (ids: readonly string[]) => Promise<boolean>;
  readonly pdfPassword: AnswerPdfPassword;
  readonly mailbox: AnswerMailbox;
  readonly takeBack: (letters: TakeBackQuestion) => Promise<boolean>;
  readonly search: Omit<PartnerKeySearch, 'hasNews' | 'refresh'>;
  /** Resolves when the read models know them. */
  readonly keepFound: (found: FoundKeys) => Promise<void>;
  readonly timeStamp: AnswerTimeStamp;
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
    signer: (params) => ports.judge.judgeSigner(params),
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

const NOT_FROM_INSIDE: Author = { address: null, whyNot: 'it does not come from inside' };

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
