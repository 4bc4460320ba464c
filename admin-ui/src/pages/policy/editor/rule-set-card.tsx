/** A rule of the draft that is not open: drawn again only when it has changed. */
import { memo } from 'react';
import type { Rule } from '../../../api/types.ts';
import { RuleCard } from './rule-card.tsx';
import { type RuleTool, RuleTools } from './rule-tools.tsx';

interface RuleSetCardProps {
  readonly rule: Rule;
  readonly index: number;
  readonly isLast: boolean;
  readonly problems: readonly string[];
  onTool(tool: RuleTool, index: number): void;
}

export const RuleSetCard = memo(function RuleSetCard({
  rule,
  index,
  isLast,
  problems,
  onTool,
}: RuleSetCardProps) {
  const ends: RuleTool[] = [...(index === 0 ? ['up' as const] : []), ...(isLast ? ['down' as const] : [])];
  return (
    <RuleCard
      rule={rule}
      number={index + 1}
      problems={problems}
      aside={<RuleTools rule={rule.name} disabled={ends} onTool={(tool) => onTool(tool, index)} />}
    />
  );
});
