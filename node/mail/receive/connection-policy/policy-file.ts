/**
 * The connection rules and global limits, as published by `protect`
 * (node/mail/protect/publishing/publish-config.ts).
 *
 * Without the file there are no rules, and the limits come from `sealgate.yaml`.
 */
import { z } from 'zod';
import { compileRules, type FindRule } from '#domain/mail/connection-rules/compiled-rules.ts';
import type { ConnectionRule } from '#domain/mail/connection-rules/connection-rule.ts';
import type { ReceiveLimits } from '#domain/mail/connection-rules/receive-limits.ts';
import { createPeerMatcher } from '#node/platform/auth/peer-list.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { watchPublishedFile } from '#node/platform/files/published-file.ts';
import type { Log } from '#node/platform/runtime/log.ts';

/** Rules and limits were validated when they were saved. This schema must not reject what an older version accepted. */
const policyFileSchema = z.object({
  v: z.literal(1),
  rules: z.array(z.custom<ConnectionRule>((rule) => typeof rule === 'object' && rule !== null)),
  limits: z.custom<ReceiveLimits>((limits) => typeof limits === 'object' && limits !== null),
});

export interface PublishedPolicy {
  /** Null if there are no rules. */
  readonly findRule: FindRule | null;
  readonly limits: ReceiveLimits;
  /** This machine's settings, with the limits applied. */
  readonly settings: Settings;
}

export interface PolicySource {
  /** Returns a new object after each change. */
  current(): PublishedPolicy;
  /** The rules exist but cannot be read, so it is unknown who may connect. */
  isUnreadable(): boolean;
}

export function openPolicyFile(
  { receiveConnectionRules: path }: Pick<Layout, 'receiveConnectionRules'>,
  settings: Settings,
  log: Log,
): PolicySource {
  const defaults: PublishedPolicy = { findRule: null, limits: {}, settings };
  const parsePolicy = (text: string): PublishedPolicy => {
    const { rules, limits } = policyFileSchema.parse(JSON.parse(text));
    const findRule = rules.length === 0 ? null : compileRules(rules, createPeerMatcher);
    const { dns: _, sessionLog: __, ...numericLimits } = limits;
    return {
      findRule,
      limits,
      settings: { ...settings, receive: { ...settings.receive, ...numericLimits } },
    };
  };
  let isUnreadable = false;
  const published = watchPublishedFile(
    path,
    (text) => {
      isUnreadable = true; // Stays set if parsing throws.
      const policy = parsePolicy(text);
      isUnreadable = false;
      return policy;
    },
    log,
  );
  return { current: () => published() ?? defaults, isUnreadable: () => isUnreadable && published() === null };
}
