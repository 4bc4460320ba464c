/**
 * The answers that the OpenAPI document describes. The compiler refuses a line that its procedure does not live up to; an answer may
 * have more fields. Any other answer is called "not described" there.
 *
 * No answer with a password or a private key belongs here: these are kept in the log, sealed, for a request that is repeated.
 */
import type { inferRouterOutputs } from '@trpc/server';
import { z } from 'zod';
import type { DescribedAnswers } from '#node/web/machines/openapi-document.ts';
import type { AdminRouter } from './admin-router.ts';

type Answers = inferRouterOutputs<AdminRouter>;
type Frozen<T> = { readonly [Name in keyof T]: Frozen<T[Name]> };
type Silent<Topic> = { [Name in keyof Topic]: Topic[Name] extends void ? Name : never }[keyof Topic];

/** These answer `null`. */
const SILENT: { readonly [Topic in keyof Answers]?: readonly Silent<Answers[Topic]>[] } = {
  authorities: ['decide', 'dropRequest', 'removeKey'],
  certificates: [
    'assign',
    'chooseOwnerNotices',
    'chooseProfile',
    'chooseTagMark',
    'renewKey',
    'revoke',
    'setTrust',
    'unassign',
  ],
  cloud: ['add', 'change', 'changeWord', 'dropOldWord', 'remove', 'setCertificate', 'switchReturn'],
  cluster: ['endReplacement', 'init', 'recover', 'remove', 'replace'],
  deputies: ['appoint', 'dismiss'],
  devices: [
    'add',
    'change',
    'distrust',
    'dropPasswords',
    'remove',
    'switch',
    'trustCertificate',
    'trustName',
  ],
  directories: ['remove', 'set'],
  directory: ['limitSeats', 'remove'],
  dkim: ['chooseChecks', 'stop', 'use'],
  domainKeys: ['retire'],
  door: ['setLimits'],
  imports: ['start'],
  issuance: ['beginReissue', 'cancelReissue', 'pauseReissue', 'removeProfile', 'resumeReissue', 'setProfile'],
  issuers: ['remove', 'set'],
  keyHome: ['move'],
  keySearch: ['set'],
  mailbox: ['answerEncrypted', 'clear', 'sendSample'],
  notices: ['removeTemplate', 'setTemplate'],
  organisations: ['add', 'giveDomain', 'remove'],
  pdf: ['removeTemplate', 'resendNotice', 'reset', 'setPolicy', 'setTemplate', 'unlock'],
  people: [
    'addDomain',
    'enroll',
    'removeDomain',
    'setDomainLanguage',
    'setPublished',
    'setRecipientCheck',
    'withdraw',
  ],
  policy: ['discardDraft', 'publish', 'saveDraft'],
  queue: ['drop', 'giveBack', 'release', 'remove', 'retry', 'setDigest', 'stop'],
  residentKeys: ['choose'],
  timeStamps: ['remove', 'set'],
  tokens: ['revoke'],
  webmail: ['addServer', 'close', 'recall', 'removeSecondStep', 'removeServer', 'setPolicy'],
};

const text = z.string();
const texts = z.array(text);
const count = z.number();
const yes = z.boolean();
const ms = z.number().describe('Milliseconds since 1970.');
const list = <Shape extends z.ZodRawShape>(shape: Shape) => z.array(z.object(shape));
const page = <Shape extends z.ZodRawShape>(shape: Shape) => z.object({ rows: list(shape), total: count });

const certificate = {
  id: text,
  technology: z.enum(['smime', 'openpgp']),
  kind: z.enum(['own', 'partner', 'authority']),
  ...{ name: text, addresses: texts, issuer: text, fingerprint: text, algorithm: text, usage: texts },
  ...{ notBeforeMs: ms, notAfterMs: ms.nullable(), revoked: yes, usable: yes, origin: text },
  trust: z.enum(['trusted', 'undecided', 'distrusted']),
};
const imported = z.object({
  entries: list({ what: text, name: text, outcome: text, note: text, id: text.nullable() }),
});
const publicFile = z.object({ fileName: text, mediaType: text, base64: text });
const queued = {
  queueId: text,
  spoolId: text,
  sender: text,
  recipients: texts,
  queuedAtMs: ms,
  attempts: count,
  lastAnswer: text,
};
const sourceProblems = list({ line: count, path: text, message: text });

const TOLD = {
  status: {
    overview: z.object({
      status: z.object({
        ...{ node: text, hostname: text, version: text },
        processes: list({ name: text, state: text, detail: text }),
        spool: z.object({ waiting: count, held: count, freeBytes: count }),
        queue: z.object({ waiting: count, deferred: count, oldestMs: ms.nullable() }),
      }),
      alarms: list({ code: text, severity: text }),
    }),
  },
  mails: {
    list: z.object({
      rows: list({ spoolId: text, atMs: ms, sender: text.nullable(), recipients: texts, state: text }),
      next: text.nullable(),
    }),
  },
  queue: {
    queuedEverywhere: page(queued),
    heldEverywhere: page({ holdId: text, sender: text, recipients: texts }),
  },
  people: {
    list: page({ address: text, name: text, enrolled: yes, smime: count, openpgp: count, sinceMs: ms }),
    enrollList: list({
      address: text,
      outcome: z.enum(['enrolled', 'already-known', 'refused']),
      note: text,
    }),
    domains: list({
      domain: text,
      language: text,
      recipientCheck: text,
      published: yes.nullable(),
      people: count,
      sinceMs: ms,
    }),
  },
  certificates: {
    list: page(certificate),
    get: z.object({ ...certificate, serial: text, subject: text, problems: texts, exports: texts }),
    look: imported,
    import: imported,
    export: publicFile,
    exportMany: publicFile,
    createKeys: texts,
  },
  policy: {
    state: z.object({
      published: z.object({ source: text, position: text, atMs: ms, by: text, reason: text }).nullable(),
      draft: z.object({ source: text, savedAtMs: ms, by: text }).nullable(),
      version: count,
    }),
    checkSource: z.object({
      book: z.object({ version: count }).nullable(),
      problems: sourceProblems,
      doubts: sourceProblems,
    }),
  },
  door: {
    state: z.object({ source: text, version: count }),
    setRules: z.object({ done: yes, problems: list({ line: count.nullable(), path: text, message: text }) }),
  },
  organisations: { list: list({ name: text, domains: texts, ownRules: yes, operators: texts }) },
  operators: {
    list: list({ id: text, name: text, roles: texts, organisation: text.nullable(), enabled: yes }),
  },
  tokens: {
    list: list({
      id: text,
      maker: text,
      scope: texts,
      organisation: text.nullable(),
      madeAtMs: ms,
      untilMs: ms,
      state: text,
    }),
    scopes: texts,
  },
  audit: {
    events: z.object({
      rows: list({
        position: text,
        stream: text,
        kind: text,
        atMs: ms,
        actor: text,
        reason: text,
        hash: text,
        payload: text,
      }),
      next: text.nullable(),
    }),
  },
};

/** Compiles only while every answer has the form that is told of it. */
const truthful = (
  answers: Answers,
): Frozen<{
  [Topic in keyof typeof TOLD]: {
    [Name in keyof (typeof TOLD)[Topic]]: z.output<(typeof TOLD)[Topic][Name]>;
  };
}> => answers;
void truthful;

export const DESCRIBED_ANSWERS: DescribedAnswers = Object.fromEntries([
  ...Object.entries(SILENT).flatMap(([topic, names]) => names.map((name) => [`${topic}.${name}`, z.null()])),
  ...Object.entries(TOLD).flatMap(([topic, told]) =>
    Object.entries(told).map(([name, form]) => [`${topic}.${name}`, form]),
  ),
]);
