/** The column of the rule table that counts the recent messages which each rule decided. */

import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { reasonText } from '#ui/api/reasons.ts';
import type { PolicyState, Rule } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { formatNumber } from '#ui/components/format.tsx';
import { TextLink } from '#ui/components/links.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { MINUTE_MS } from '#ui/components/time-units.ts';
import { usePolicyScope } from './editor/policy-context.ts';

const STALE_MS = MINUTE_MS;

type Hits = Awaited<ReturnType<typeof api.decisions.hits.query>>;

/** The column of hit counts, if the operator may see them, and a warning if counts are missing. */
export function useRuleHits({ published }: PolicyState): {
  columns: Column<{ rule: Rule }>[];
  warning: string | null;
} {
  const { t } = useTranslation();
  const can = useCan();
  const scope = usePolicyScope();
  const { data, error, isEnabled } = useQuery({
    queryKey: [...trpc.decisions.hits.pathKey(), scope, published?.position],
    queryFn: () => api.decisions.hits.query(scope),
    enabled: can('decisions.hits'),
    staleTime: STALE_MS,
  });
  const byRule = new Map(data?.rules.map((entry) => [entry.rule, entry]));
  const findCounts = (rule: Rule) => {
    const hits = byRule.get(rule.name);
    return hits && listCounts(rule, hits);
  };
  const column: Column<{ rule: Rule }> = {
    label: t('rules.column.hits'),
    value: ({ rule }) => findCounts(rule)?.reduce((sum, { messages }) => sum + messages, 0) ?? null,
    fit: 'number',
    render({ rule }) {
      const counts = findCounts(rule);
      if (!data || !counts) return '–';
      if (counts.length === 0) return formatNumber(0);
      return counts.map((count) => (
        <HitCount key={count.effect ?? ''} count={count} rule={rule.name} sinceMs={data.sinceMs} />
      ));
    },
  };
  const unreachableWarning = data?.silent.length
    ? t('rules.hitsMissing', { names: data.silent.join(', ') })
    : null;
  return { columns: isEnabled ? [column] : [], warning: error ? t('rules.hitsFailed') : unreachableWarning };
}

/** The messages that the rule decided, then those that it matched in monitor mode. */
function listCounts({ monitor }: Rule, hits: Hits['rules'][number]) {
  const monitored = monitor ? (hits.monitored ?? []) : [];
  return [{ ...hits, effect: null }, ...monitored].filter(({ messages }) => messages > 0);
}

interface HitCountProps {
  readonly count: ReturnType<typeof listCounts>[number];
  readonly rule: string;
  readonly sinceMs: number;
}

/** Links to the counted messages, if the operator may list them. */
function HitCount({ count, rule, sinceMs }: HitCountProps) {
  const { t } = useTranslation();
  const can = useCan();
  const messages = `${formatNumber(count.messages)}${count.isCapped ? '+' : ''}`;
  const hits = count.effect
    ? reasonText({ code: `monitor.count.${count.effect}`, params: { messages } }, messages, t)
    : messages;
  if (!can('mails.list')) return <div>{hits}</div>;
  const search = { rule, since: new Date(sinceMs).toISOString() };
  return (
    <div>
      <TextLink to="/mails" search={search} aria-label={t('rules.hitsOf', { hits, rule })}>
        {hits}
      </TextLink>
    </div>
  );
}
