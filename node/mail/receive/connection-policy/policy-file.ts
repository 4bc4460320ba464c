/**
 * The connection rules and the limits for all, as last published by `protect` (node/mail/protect/receive-config/publish-config.ts).
 *
 * Without a file there are no rules, and the limits are those of `sealgate.yaml`.
 */
import { z } from 'zod';
import { compileRules, type FindRule } from '#domain/mail/connection-rules/compiled-rules.ts';
import type { ConnectionRule } from '#domain/mail/connection-rules/connection-rule.ts';
import type { ReceiveLimits } from '#domain/mail/connection-rules/receive-limits.ts';
import { peersIn } from '#node/platform/auth/peer-list.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { publishedFile } from '#node/platform/files/published-file.ts';
import type { Log } from '#node/platform/runtime/log.ts';

/** Rules and limits were checked when they were set: nothing here may refuse what an older version took. */
const policyFileSchema = z.object({
  v: z.literal(1),
  rules: z.array(z.custom<ConnectionRule>((rule) => typeof rule === 'object' && rule !== null)),
  limits: z.custom<ReceiveLimits>((limits) => typeof limits === 'object' && limits !== null),
});

export interface PublishedPolicy {
  /** Null: there are no rules. */
  readonly ruleFor: FindRule | null;
  readonly limits: ReceiveLimits;
  /** Those of this machine, with the limits in them. */
  readonly settings: Settings;
}

export interface PolicySource {
  /** Another object after each change. */
  current(): PublishedPolicy;
  /** Rules are there and cannot be read: who may connect is not known. */
  isUnreadable(): boolean;
}

export function openPolicyFile(
  { receiveConnectionRules: path }: Pick<Layout, 'receiveConnectionRules'>,
  settings: Settings,
  log: Log,
): PolicySource {
  const without: PublishedPolicy = { ruleFor: null, limits: {}, settings };
  const read = (text: string): PublishedPolicy => {
    const { rules, limits } = policyFileSchema.parse(JSON.parse(text));
    const ruleFor = rules.length === 0 ? null : compileRules(rules, peersIn);
    const { dns: _, sessionLog: __, ...numbers } = limits;
    return { ruleFor, limits, settings: { ...settings, receive: { ...settings.receive, ...numbers } } };
  };
  let isUnreadable = false;
  const published = publishedFile(
    path,
    (text) => {
      isUnreadable = true; // Until it was read.
      const policy = read(text);
      isUnreadable = false;
      return policy;
    },
    log,
  );
  return { current: () => published() ?? without, isUnreadable: () => isUnreadable && published() === null };
}
