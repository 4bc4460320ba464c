/**
 * Procedures for the rule set: read, draft, publish and dry run. In inputs and responses, `book` is a rule set and
 * `doubts` are warnings.
 */

import { z } from 'zod';
import { pdfPolicySchema } from '#domain/partners/pdf/pdf-policy.ts';
import { webmailPolicySchema } from '#domain/partners/webmail/webmail-policy.ts';
import { EXEMPTION_KINDS } from '#domain/policy/conditions/exemption-clauses.ts';
import { type RuleSet, ruleSetSchema } from '#domain/policy/rules/rule-set.ts';
import { CONTENT_INDICATORS } from '#domain/policy/templates/content-indicators.ts';
import { withContentTemplate } from '#domain/policy/templates/content-templates.ts';
import { CONVERSATION_RULE_NAME, withConversationRule } from '#domain/policy/templates/conversation-rule.ts';
import {
  findInvalidAddress,
  listExemptableRules,
  withExemption,
} from '#domain/policy/templates/exemptions.ts';
import { RECIPIENT_CHECK_NAME, withRecipientCheck } from '#domain/policy/templates/recipient-check.ts';
import { findRuleDefaults } from '#domain/policy/templates/rule-defaults.ts';
import { nameLike } from '#domain/policy/templates/rule-names.ts';
import { CONTENT_TEMPLATES } from '#domain/policy/templates/template-names.ts';
import type { RuleSetFinding } from '#node/admin/features/monitoring/configuration/configuration-findings.ts';
import { base64Input } from '#node/admin/server/api/file-input.ts';
import { refusalText } from '#node/admin/server/api/refusal-text.ts';
import {
  optionalReason,
  organisationName,
  reason,
  singleLineString,
} from '#node/admin/server/api/text-input.ts';
import {
  actorFromContext,
  forwardTo,
  mutationProcedure,
  queryProcedure,
  router,
} from '#node/admin/server/api/trpc.ts';
import { UnprocessableError } from '#node/admin/server/api/unprocessable-error.ts';
import { analyseRuleSet } from './analyse-rule-set.ts';
import { formatRuleSource, readRuleSource } from './rule-source.ts';
import { UI_CONDITION_KINDS } from './ui-condition-kinds.ts';
import { requireValidRuleSet } from './valid-rule-set.ts';

const SOURCE_CHARS_MAX = 2 * 1024 * 1024; // 5,000 rules of 400 characters.
const TEXT_CHARS_MAX = 100_000;
const RECIPIENTS_MAX = 50; // Someone has to read the result.
const EXEMPTIONS_MAX = 1000; // More belong in a list.
const DOMAINS_MAX = 10_000;
const TIME_MS_MAX = Date.UTC(2200, 0); // Anything later is a typo.

/** The rule set's owner. Defaults to the shared rule set, or to the operator's own organisation. */
const organisation = organisationName.optional();
const version = z.number().int().nonnegative();

const address = singleLineString(320);
const ruleSetVersion = z.enum(['published', 'draft']);

/** How the test message arrives. */
const arrivalSchema = z.strictObject({
  zone: z.enum(['inside', 'outside']),
  listener: singleLineString(100),
  tls: z.boolean().default(false),
  device: singleLineString(40).min(1).optional(),
  receivedAtMs: z.number().int().nonnegative().optional(),
});

const dryRunMail = arrivalSchema.extend({
  sender: address,
  recipients: z.array(address.min(3)).min(1).max(RECIPIENTS_MAX),
  subject: singleLineString(1000),
  text: z.string().max(TEXT_CHARS_MAX).optional(),
  sizeBytes: z.number().int().nonnegative(),
  encrypted: z.boolean(),
  signed: z.boolean(),
  calendar: z.boolean().default(false),
  headers: z.array(z.strictObject({ name: singleLineString(76), value: singleLineString(2000) })).max(50),
  attachments: z.array(z.strictObject({ name: singleLineString(255), type: singleLineString(127) })).max(50),
});

const dryRunFile = arrivalSchema.extend({
  /** The envelope. If omitted, it is derived from the message. */
  sender: address.default(''),
  recipients: z.array(address.min(3)).max(RECIPIENTS_MAX).default([]),
  base64: base64Input(),
});

/** Settings that change together with the rules. */
const plannedSettings = z.strictObject({
  webmailUrl: webmailPolicySchema.shape.url.unwrap().optional(),
  hasSmsProvider: z.boolean().optional(),
  pdf: pdfPolicySchema.optional(),
  domains: z.array(singleLineString(253)).max(DOMAINS_MAX).optional(),
});

/** A template gives null if the name of its rule is taken. */
function requireAdded(book: RuleSet | null, rule: string): { book: RuleSet } {
  if (book === null) throw new UnprocessableError(refusalText('policy.ruleNameTaken', { rule }));
  return { book };
}

export const policyRouter = router({
  conditions: queryProcedure({
    access: 'rules',
    scope: 'organisation',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(() => UI_CONDITION_KINDS),

  state: queryProcedure({
    access: 'rules',
    scope: 'organisation',
    supportsPastView: true,
    discloses: 'nothing',
  })
    .input(z.strictObject({ organisation }).optional())
    .query(async ({ ctx, input }) => {
      const state = await ctx.services.policy.state(input);
      const names =
        input?.organisation && ctx.caller?.organisation === null
          ? await ctx.services.organisations.directoryNames(input.organisation)
          : await ctx.services.directory.names();
      return {
        ...state,
        published: state.published && { ...state.published, ...analyseRuleSet(state.published.book, names) },
        draft: state.draft && { ...state.draft, ...analyseRuleSet(state.draft.book, names) },
        /** How a new rule signs and encrypts. */
        defaults: findRuleDefaults((state.draft ?? state.published)?.book.rules ?? []),
      };
    }),

  /** The names of this gateway's routes that the rule set may choose. */
  routes: queryProcedure({
    access: 'rules',
    scope: 'organisation',
    supportsPastView: false,
    discloses: 'nothing',
  })
    .input(z.strictObject({ organisation }))
    .query(({ ctx, input }) => ctx.services.policy.routes(input)),

  /** Checks that recipients without a key can open what the rule set sends, and that its content rules have OCR. Saves nothing. */
  check: queryProcedure({
    access: 'rules',
    scope: 'organisation',
    supportsPastView: false,
    discloses: 'nothing',
  })
    .input(z.strictObject({ organisation, book: ruleSetSchema, planned: plannedSettings.optional() }))
    .mutation(async ({ ctx, input }) => {
      requireValidRuleSet(input.book);
      const { policy, ocr } = ctx.services;
      const findings: RuleSetFinding[] = await policy.check(input);
      return findings.concat(await ocr.checkRuleSet(input.book));
    }),

  /** Warns of the gateways on which a content rule would work without OCR, with the cause and remedy. */
  checkOcr: queryProcedure({
    access: 'signed-in',
    scope: 'organisation',
    supportsPastView: false,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.ocr.listFindings()),

  /** Parses YAML into a rule set, or returns the problems with their line numbers. */
  checkSource: queryProcedure({
    access: 'rules',
    scope: 'organisation',
    supportsPastView: true,
    discloses: 'nothing',
  })
    .input(z.strictObject({ source: z.string().max(SOURCE_CHARS_MAX) }))
    .mutation(async ({ ctx, input }) => readRuleSource(input.source, await ctx.services.directory.names())),

  /** Converts a possibly incomplete rule set from the structured editor to YAML, and returns its problems. */
  sourceOf: queryProcedure({
    access: 'rules',
    scope: 'organisation',
    supportsPastView: true,
    discloses: 'nothing',
  })
    .input(z.strictObject({ book: z.record(z.string(), z.unknown()) }))
    .mutation(async ({ ctx, input }) => {
      const source = formatRuleSource(input.book);
      const { problems, doubts } = readRuleSource(source, await ctx.services.directory.names());
      return { source, problems, doubts };
    }),

  /**
   * Returns the rule set with a ready-made rule. All but `conversation` are in monitor mode. A content rule comes with word lists and a
   * precautionary rule. If a rule has the earlier version of the template, the new one is derived from it and placed above it. Saves nothing.
   */
  withTemplate: queryProcedure({
    access: 'rules',
    scope: 'organisation',
    supportsPastView: true,
    discloses: 'nothing',
  })
    .input(
      z.strictObject({
        book: ruleSetSchema,
        template: z.enum([...CONTENT_TEMPLATES, 'conversation', 'recipients']),
        ruleName: singleLineString(200).min(1).optional(),
        /** The name of a content template's precautionary rule. */
        precautionaryRuleName: singleLineString(200).min(1).optional(),
        /** Whether a content rule also encrypts what it cannot read, which includes every photo and scan. Default: true, or as in the earlier rule. */
        encryptUnreadable: z.boolean().optional(),
      }),
    )
    .mutation(({ input: { book, template, ruleName, precautionaryRuleName, encryptUnreadable } }) => {
      if (template === 'conversation') {
        const name = ruleName ?? CONVERSATION_RULE_NAME;
        return requireAdded(withConversationRule(book, name), name);
      }
      if (template === 'recipients') {
        const name = ruleName ?? nameLike(book.rules, RECIPIENT_CHECK_NAME);
        return requireAdded(withRecipientCheck(book, name), name);
      }
      const options = { name: ruleName, weakName: precautionaryRuleName, encryptUnreadable };
      return requireAdded(
        withContentTemplate(book, template, options),
        ruleName ?? nameLike(book.rules, CONTENT_INDICATORS[template].name),
      );
    }),

  /** The rules from which a sender or recipient can be exempt: those that encrypt outgoing mail without being asked to, or ask its sender. */
  exemptableRules: queryProcedure({
    access: 'rules',
    scope: 'organisation',
    supportsPastView: false,
    discloses: 'nothing',
  })
    .input(z.strictObject({ book: ruleSetSchema }))
    .mutation(({ input }) => listExemptableRules(input.book)),

  /** Returns the rule set with these addresses exempt from exactly these rules. No rules end the exemption. Saves nothing. */
  withExemption: queryProcedure({
    access: 'rules',
    scope: 'organisation',
    supportsPastView: false,
    discloses: 'nothing',
  })
    .input(
      z.strictObject({
        book: ruleSetSchema,
        kind: z.enum(EXEMPTION_KINDS),
        addresses: z.array(singleLineString(1000).min(1)).min(1).max(EXEMPTIONS_MAX),
        rules: z.array(z.string().max(200)).max(EXEMPTIONS_MAX),
        /** The name of the rule that is added for mail that is exempt from the rule for all outgoing mail. */
        remainderName: singleLineString(200).min(1).optional(),
      }),
    )
    .mutation(({ input: { book, remainderName, ...exemption } }) => {
      const names = new Set(listExemptableRules(book).map(({ name }) => name));
      const rule = exemption.rules.find((name) => !names.has(name));
      if (rule !== undefined) throw new UnprocessableError(refusalText('policy.notExemptable', { rule }));
      // Any entry can be removed.
      const value = exemption.rules.length > 0 ? findInvalidAddress(book, exemption.addresses) : undefined;
      if (value !== undefined)
        throw new UnprocessableError(refusalText('policy.invalidExemption', { value }));
      return { book: withExemption(book, exemption, remainderName) };
    }),

  saveDraft: mutationProcedure({ access: 'rules', scope: 'organisation', discloses: 'nothing' })
    .input(z.strictObject({ organisation, book: ruleSetSchema, version, reason: optionalReason }))
    .mutation(async ({ ctx, input }) => {
      requireValidRuleSet(input.book);
      const { reason: auditReason, ...draft } = input;
      await ctx.services.policy.saveDraft(draft, actorFromContext(ctx, auditReason));
    }),

  discardDraft: mutationProcedure({ access: 'rules', scope: 'organisation', discloses: 'nothing' })
    .input(z.strictObject({ organisation, version, reason: optionalReason }))
    .mutation(forwardTo((services) => services.policy.discardDraft)),

  publish: mutationProcedure({
    access: 'rules',
    scope: 'organisation',
    discloses: 'nothing',
    approval: 'publish-rules',
    sensitiveAction: 'publish-rules',
  })
    .input(z.strictObject({ organisation, version, reason }))
    .mutation(forwardTo((services) => services.policy.publish)),

  /** Schedules the draft for publication at `fromMs`; null cancels the schedule. */
  schedule: mutationProcedure({
    access: 'rules',
    scope: 'organisation',
    discloses: 'nothing',
    sensitiveAction: 'publish-rules',
  })
    .input(
      z.strictObject({
        organisation,
        version,
        fromMs: z.number().int().positive().max(TIME_MS_MAX).nullable(),
        reason,
      }),
    )
    .mutation(forwardTo((services) => services.policy.schedule)),

  /** The rule set that `undo` would restore, or null. */
  before: queryProcedure({
    access: 'rules',
    scope: 'organisation',
    supportsPastView: true,
    discloses: 'nothing',
  })
    .input(z.strictObject({ organisation }))
    .query(async ({ ctx, input }) => {
      const ruleSet = await ctx.services.policy.before(input);
      return ruleSet && { book: ruleSet, ...analyseRuleSet(ruleSet, await ctx.services.directory.names()) };
    }),

  undo: mutationProcedure({
    access: 'rules',
    scope: 'organisation',
    discloses: 'nothing',
    sensitiveAction: 'publish-rules',
  })
    .input(z.strictObject({ organisation, version, reason }))
    .mutation(forwardTo((services) => services.policy.undo)),

  explain: queryProcedure({
    access: 'rules',
    scope: 'organisation',
    supportsPastView: false,
    discloses: 'nothing',
  })
    .input(z.strictObject({ organisation, mail: dryRunMail, book: ruleSetVersion }))
    .mutation(({ ctx, input }) => ctx.services.policy.explain(input)),

  /** Lists candidates for `knownPictures`: the picture itself, or the pictures of a message file (.eml). Saves nothing. */
  findPictures: queryProcedure({
    access: 'rules',
    scope: 'organisation',
    supportsPastView: false,
    discloses: 'nothing',
    expensive: true,
  })
    .input(z.strictObject({ base64: base64Input() }))
    .mutation(({ ctx, input }) => ctx.services.policy.findPictures(Buffer.from(input.base64, 'base64'))),

  /** Like `explain`, for a message file. */
  explainFile: queryProcedure({
    access: 'rules',
    scope: 'organisation',
    supportsPastView: false,
    discloses: 'nothing',
    expensive: true,
  })
    .input(z.strictObject({ organisation, file: dryRunFile, book: ruleSetVersion }))
    .mutation(({ ctx, input: { file, ...selection } }) => {
      const { base64, ...connection } = file;
      return ctx.services.policy.explain({
        mail: { ...connection, bytes: Buffer.from(base64, 'base64') },
        ...selection,
      });
    }),
});
