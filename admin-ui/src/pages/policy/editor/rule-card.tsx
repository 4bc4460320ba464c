/** A read-only rule: its number, name, condition and actions. Each pass is a list of actions that produces one copy of the message. */
import { Group, List, Text } from '@mantine/core';
import { type ReactNode, useEffect } from 'react';
import { useTranslation } from 'react-i18next';
import type { Rule } from '../../../api/types.ts';
import { BodyText, LongText, Problems } from '../../../components/text.tsx';
import { useConditionKinds } from './condition-kinds.ts';
import { describeCondition, describePass } from './describe-rule.ts';

interface RuleCardProps {
  readonly rule: Rule;
  readonly number: number;
  /** Shown to the right of the rule's name. */
  readonly aside?: ReactNode;
  readonly problems?: readonly string[];
}

export function RuleCard({ rule, number, aside, problems = [] }: RuleCardProps) {
  const { t } = useTranslation();
  const kinds = useConditionKinds();
  return (
    <li className="sg-surface sg-rule" id={`rule:${rule.name}`}>
      <Text className="sg-rule-number" aria-hidden>
        {number}
      </Text>
      <div style={{ minWidth: 0, flex: 1 }}>
        <Group justify="space-between" wrap="nowrap" align="flex-start" gap="sm">
          <Text fw={600} className="sg-long" component="h3" m={0}>
            {rule.name}
          </Text>
          {aside}
        </Group>
        <LongText mt={4}>
          <strong>{t('rules.when')}</strong> {describeCondition(rule.when, kinds, t)}
        </LongText>
        {rule.passes.map((pass, index) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: passes are identified only by position.
          <div key={index}>
            <BodyText mt={4}>
              <strong>
                {rule.passes.length > 1 ? t('rules.pass', { number: index + 1 }) : t('rules.then')}
              </strong>
            </BodyText>
            <List size="sm" spacing={2}>
              {describePass(pass, t).map((description) => (
                <List.Item key={description} className="sg-long">
                  {description}
                </List.Item>
              ))}
            </List>
          </div>
        ))}
        <Problems problems={problems} />
      </div>
    </li>
  );
}

export function RuleCards({ rules, asideOf }: { rules: readonly Rule[]; asideOf?(rule: Rule): ReactNode }) {
  // A message trace links to the deciding rule, which can be scrolled to only after the rules have rendered.
  useEffect(() => {
    document.getElementById(decodeURIComponent(location.hash.slice(1)))?.scrollIntoView({ block: 'center' });
  }, []);
  return (
    <ol className="sg-rules">
      {rules.map((rule, index) => (
        <RuleCard key={rule.name} rule={rule} number={index + 1} aside={asideOf?.(rule)} />
      ))}
    </ol>
  );
}
