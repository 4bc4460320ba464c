/** The dry-run result for one recipient, with each rule that was evaluated. */

import { List } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { DryRunDecision } from '../../api/types.ts';
import { Card } from '../../components/layout.tsx';
import { BodyText, RowTitle } from '../../components/text.tsx';
import { reasonText, resultText } from '../../locale/reasons.ts';
import { DryRunCopy } from './dry-run-copy.tsx';
import { EvaluatedRules } from './evaluated-rules.tsx';

export function DryRunResult({ decision }: { decision: DryRunDecision }) {
  const { t } = useTranslation();
  return (
    <Card title={decision.recipient} aside={<BodyText>{t(`direction.${decision.direction}`)}</BodyText>}>
      <RowTitle>{resultText(decision, t)}</RowTitle>
      <BodyText>
        {decision.rule === null ? t('mail.noRule') : t('mail.rule', { rule: decision.rule })}
      </BodyText>
      {decision.actions.length > 0 && (
        <List size="sm" spacing={2}>
          {decision.actions.map((action, index) => (
            <List.Item key={action}>{reasonText(decision.actionCodes?.[index], action, t)}</List.Item>
          ))}
        </List>
      )}
      {decision.copies.map((copy) => (
        <DryRunCopy
          key={`${copy.deliverTo} ${copy.result}`}
          copy={copy}
          isOnly={decision.copies.length === 1 && copy.deliverTo === decision.recipient}
        />
      ))}
      <EvaluatedRules rules={decision.reasons} />
    </Card>
  );
}
