/**
 * The setup wizard's questions: initial field values, visible fields, and the resulting answer. In the API, `tryOut` is demo mode
 * and `book` is a rule set template.
 */

import { isApiError } from '../../../api/client.ts';
import { timeZone } from '../../../components/time-zone.ts';
import { splitList } from '../../../components/use-form.ts';
import type { Answers, QuestionName, SetupState } from './use-setup.ts';

/** The field values as typed. A field's translation keys are `setup.field.<name>` and `setup.help.<name>`. */
export type StepValues = Readonly<Record<string, string>>;

interface Question {
  initialValues(state: SetupState): StepValues;
  visibleFields(form: StepValues, state: SetupState): readonly string[];
  toAnswers(form: StepValues, state: SetupState): Answers;
}

type Server = Extract<NonNullable<Answers['mailServer']>, { host: string }>;

export const CHOICES: Readonly<Record<string, readonly string[]>> = {
  server: ['postfix', 'exchange', 'other', 'exchange-online', 'google'],
  hop: ['mx', 'relay'],
  tls: ['opportunistic', 'mandatory', 'verified', 'none'],
  source: ['own', 'import'],
  book: ['where-possible', 'board-and-hr', 'everything-or-pdf'],
};

const isCloud = ({ server }: StepValues): boolean => server === 'exchange-online' || server === 'google';

const serverFields = (saved: object | null | undefined): StepValues => {
  const { host = '', port = 25, tls = 'opportunistic' } = (saved ?? {}) as Partial<Server>;
  return { host, port: String(port), tls };
};
const serverOf = ({ host = '', port, tls }: StepValues) => ({
  host,
  port: Number(port),
  tls: tls as Server['tls'],
});

export const QUESTIONS: Readonly<Record<QuestionName, Question>> = {
  hostname: {
    initialValues: ({ answers, tryOut, hostname }) => ({
      hostname: answers.hostname ?? (tryOut ? '' : hostname),
      timeZone: answers.timeZone ?? (tryOut ? Intl.DateTimeFormat().resolvedOptions().timeZone : timeZone()),
    }),
    visibleFields: () => ['hostname', 'timeZone'],
    toAnswers: (form) => ({ hostname: form.hostname, timeZone: form.timeZone }),
  },
  domains: {
    initialValues: ({ answers }) => ({ domains: answers.domains?.join(', ') ?? '' }),
    visibleFields: () => ['domains'],
    toAnswers: ({ domains = '' }) => ({ domains: splitList(domains) }),
  },
  mailServer: {
    initialValues: ({ answers: { mailServer: saved } }) => ({
      server: saved?.kind ?? 'postfix',
      ...serverFields(saved),
      peers: saved && 'peers' in saved ? saved.peers.join(', ') : '',
    }),
    visibleFields: (form) => (isCloud(form) ? ['server'] : ['server', 'host', 'port', 'peers', 'tls']),
    toAnswers: (form) => ({
      mailServer: isCloud(form)
        ? { kind: form.server as 'google' }
        : { kind: form.server as Server['kind'], ...serverOf(form), peers: splitList(form.peers ?? '') },
    }),
  },
  listen: {
    initialValues: ({ answers: { listen } }) => ({
      address: listen?.address ?? '0.0.0.0',
      insidePort: String(listen?.insidePort ?? 2525),
      outsidePort: String(listen?.outsidePort ?? 25),
    }),
    visibleFields: () => ['address', 'insidePort', 'outsidePort'],
    toAnswers: ({ address = '', insidePort, outsidePort }) => ({
      listen: { address: address.trim(), insidePort: Number(insidePort), outsidePort: Number(outsidePort) },
    }),
  },
  nextHop: {
    initialValues: ({ answers: { nextHop } }) => ({
      hop: nextHop?.kind ?? 'mx',
      ...serverFields(nextHop),
      partner: '',
    }),
    visibleFields: ({ hop }) =>
      hop === 'mx' ? ['hop', 'partner'] : ['hop', 'host', 'port', 'tls', 'partner'],
    toAnswers: (form) => ({
      nextHop: form.hop === 'mx' ? { kind: 'mx' } : { kind: 'relay', ...serverOf(form) },
    }),
  },
  authority: {
    initialValues: ({ answers: { authority, hostname } }) => {
      const crlUrl = hostname ? `http://${hostname}/crl/internal.crl` : '';
      const { kind = 'own', ...saved } = authority ?? {};
      return { source: kind, organization: '', country: '', crlUrl, ...saved };
    },
    visibleFields: ({ source }, { authority }) => {
      if (!authority.mayBeNamed) return [];
      return source === 'own' ? ['source', 'organization', 'country', 'crlUrl'] : ['source'];
    },
    toAnswers: ({ source, organization = '', country = '', crlUrl = '' }, { authority }) => {
      if (!authority.mayBeNamed) return { authority: null };
      const own = { kind: 'own', organization, country: country.trim().toUpperCase(), crlUrl } as const;
      return { authority: source === 'own' ? own : { kind: 'import' } };
    },
  },
  rules: {
    initialValues: ({ answers: { rules } }) => ({
      book: rules?.book ?? 'where-possible',
      always: rules?.always.join(', ') ?? '',
    }),
    visibleFields: ({ book }) => (book === 'board-and-hr' ? ['book', 'always'] : ['book']),
    toAnswers: ({ book, always = '' }) => ({
      rules: { book: book as 'board-and-hr', always: book === 'board-and-hr' ? splitList(always) : [] },
    }),
  },
};

/** The field of each question whose meaning the gateway checks after its syntax. */
const CHECKED_FIELDS: Partial<Record<QuestionName, string>> = {
  hostname: 'hostname',
  domains: 'domains',
  mailServer: 'peers',
  authority: 'crlUrl',
  rules: 'always',
};

/** The visible fields that the gateway's error is about. */
export function fieldsAtFault(question: QuestionName, fields: readonly string[], error: unknown): string[] {
  const data = isApiError(error) ? error.data : undefined;
  if (data?.refusal === 'malformed') return fields.filter((field) => field === CHECKED_FIELDS[question]);
  // `answers.listen` itself is invalid if both ports are the same.
  const steps = data?.invalid?.flatMap(({ field }) =>
    field === 'answers.listen' ? 'outsidePort' : field.split('.'),
  );
  return fields.filter((field) => steps?.includes(field));
}
