/**
 * Generates random rule sets that cover the whole language, and messages for them, reproducibly by seed. New condition
 * kinds are included automatically, because their values are derived from their editor field.
 */
import * as fc from 'fast-check';
import { CONDITION_KINDS } from '#domain/policy/conditions/condition.ts';
import type { ConditionField } from '#domain/policy/conditions/condition-kind.ts';
import type { MailFacts, RecipientFacts } from '#domain/policy/facts.ts';
import { MEETING_FORMS } from '#domain/policy/rules/meeting-requests.ts';
import { mail, partner } from './facts.ts';

const NAMES = {
  commands: { secure: ['secure', 'sicher'], plain: 'plain' },
  lists: { some: ['bob@partner.example', 'example.org', 'secret', '/^a/'] },
  days: { holidays: ['12-25'] },
};
const ADDRESSES = ['list:some', 'alice@example.org', '*@partner.example', '/bob/', 'example.org'];

function arbitraryForField(field: ConditionField, begin: unknown): fc.Arbitrary<unknown> {
  switch (field.type) {
    case 'yesno':
      return fc.boolean();
    case 'choice':
      return fc.constantFrom(...field.options);
    case 'command':
      return fc.constantFrom(...field.own, ...Object.keys(NAMES.commands));
    case 'patterns':
      return fc.oneof(fc.constantFrom(...ADDRESSES), fc.subarray(ADDRESSES, { minLength: 1 }));
    case 'text':
    case 'texts':
      return fc.constantFrom('list:some', 'secret', 'inside');
    case 'megabytes':
      return fc.constantFrom(0, 1_000_000);
    case 'time':
      return fc.constantFrom(
        begin,
        { days: 'holidays', zone: 'UTC' },
        { hours: '22:00-06:00', zone: 'Asia/Tokyo' },
      );
    case 'nothing':
    case 'count':
    case 'content':
    case 'attachment':
    case 'header':
    case 'attribute':
    case 'group':
      return fc.constant(begin);
  }
}

const { condition } = fc.letrec<{ condition: object }>((tie) => ({
  condition: fc.oneof(
    { maxDepth: 3, withCrossShrink: true },
    ...Object.entries(CONDITION_KINDS).map(([kind, { field, begin }]) =>
      arbitraryForField(field, begin).map((value) => ({ [kind]: value })),
    ),
    fc.array(tie('condition'), { maxLength: 3 }).map((all) => ({ all })),
    fc.array(tie('condition'), { maxLength: 3 }).map((any) => ({ any })),
    tie('condition').map((not) => ({ not })),
  ),
}));

const encrypt = fc.record(
  {
    do: fc.constant('encrypt'),
    methods: fc.subarray(['smime', 'openpgp', 'tls', 'pdf', 'webmail'], { minLength: 1 }),
    otherwise: fc.constantFrom('back-to-sender', 'hold', 'clear'),
    headers: fc.constantFrom('copied', 'hidden'),
    to: fc.constant('client'),
  },
  { requiredKeys: ['do', 'methods', 'otherwise'] },
);
const sign = fc.record(
  {
    do: fc.constant('sign'),
    method: fc.constantFrom('smime', 'openpgp'),
    form: fc.constantFrom('clear', 'opaque'),
    timeStamp: fc.constantFrom('if-possible', 'required'),
    as: fc.constantFrom('domain', 'domain-if-needed'),
  },
  { requiredKeys: ['do'] },
);
const optionally = <T>(arbitrary: fc.Arbitrary<T>): fc.Arbitrary<T[]> =>
  fc.array(arbitrary, { maxLength: 1 });
const standaloneAction = fc
  .constantFrom('nothing', 'backToSender', 'hold', 'delete')
  .map((word) => [{ do: word }]);
const combinedActions = fc
  .tuple(
    optionally(sign),
    fc.oneof(optionally(encrypt), fc.array(encrypt, { minLength: 1, maxLength: 1 })),
    optionally(fc.constant({ do: 'decrypt' })),
    optionally(fc.constantFrom({ do: 'verify' }, { do: 'verify', tagSubject: true })),
    optionally(fc.constant({ do: 'attachKeys' })),
    optionally(
      fc.constantFrom({ do: 'linkFiles', above: 1 }, { do: 'linkFiles', above: 1, otherwise: 'hold' }),
    ),
    optionally(
      fc.constantFrom({ do: 'addHeader', name: 'X-A', value: 'b' }, { do: 'deleteHeader', name: 'X-B' }),
    ),
  )
  .map((lists) => lists.flat());
const actions = fc.oneof(
  { arbitrary: standaloneAction, weight: 1 },
  { arbitrary: combinedActions.filter((list) => list.length > 0), weight: 3 },
);
const archive = actions.map((list) => ({ deliverTo: 'archive@example.org', actions: list }));

/** Mostly rule sets that `parseRuleSet` accepts, and a few that it rejects. */
export const randomRuleSet = fc.record({
  version: fc.constant(1),
  ...Object.fromEntries(Object.entries(NAMES).map(([key, named]) => [key, fc.constant(named)])),
  meetingRequests: fc.constantFrom(...MEETING_FORMS),
  rules: fc
    .array(fc.tuple(condition, optionally(archive), actions), { minLength: 1, maxLength: 6 })
    .map((rules) =>
      rules.map(([when, copies, last], index) => ({
        name: `rule ${index}`,
        when,
        passes: [...copies, { actions: last }],
      })),
    ),
});

const possible = { smime: fc.boolean(), openpgp: fc.boolean(), pdf: fc.boolean(), webmail: fc.boolean() };
/** For facts that exempt a message from a rule's requirements. */
const seldom = fc.constantFrom(false, false, false, true);
const address = fc.constantFrom(null, 'alice@example.org', 'bob@partner.example');

export const randomMail: fc.Arbitrary<MailFacts> = fc
  .record({
    zone: fc.constantFrom('inside' as const, 'outside' as const),
    sender: address,
    author: fc.constantFrom(null, 'alice@example.org'),
    subject: fc.constantFrom('', 'a secret'),
    isBounce: fc.boolean(),
    isEncrypted: seldom,
    isSigned: fc.boolean(),
    isCalendar: seldom,
    isSealed: fc.boolean(),
    commands: fc.subarray(['secure', 'plain', 'send_keys']).map((all) => new Set(all)),
    receivedAtMs: fc.constantFrom(0, Date.UTC(2026, 11, 25, 15)),
  })
  .map((random) => ({ ...mail, ...random }));

export const randomRecipient: fc.Arbitrary<RecipientFacts> = fc
  .record({
    isOurs: fc.boolean(),
    possible: fc.record(possible),
    tls: fc.constantFrom(undefined, { level: null, cause: '' }, { level: 'dane' as const, cause: '' }),
    client: fc.option(
      fc.record({
        possible: fc.record({ smime: fc.boolean(), openpgp: fc.boolean() }),
        impossibleBecause: fc.constant({ smime: '', openpgp: '' }),
      }),
      { nil: undefined },
    ),
  })
  .map(({ client, ...random }) => ({
    ...partner,
    ...random,
    address: random.isOurs ? 'carol@example.org' : 'bob@partner.example',
    ...(client && { client }),
  }));
