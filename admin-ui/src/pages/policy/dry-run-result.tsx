/** The result of a dry run. */

import { List, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { reasonText, resultText } from '#ui/api/reasons.ts';
import type { DryRunDecision } from '#ui/api/types.ts';
import { Card } from '#ui/components/layout.tsx';
import { BodyText, RowTitle } from '#ui/components/text.tsx';
import { EvaluatedRules } from './evaluated-rules.tsx';

const FINGERPRINT_DIGITS_SHOWN = 16;

type Copy = DryRunDecision['copies'][number];

/** The dry-run result for one recipient, with each rule that was evaluated. */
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

/**
 * One message that would be sent: its recipient, the keys used, and the header fields visible in transit. `isOnly` omits
 * the recipient and result, which the parent already shows.
 */
function DryRunCopy({ copy, isOnly }: { copy: Copy; isOnly: boolean }) {
  const { t } = useTranslation();
  const { deliverTo, encryptsWith, signsWith, header } = copy;
  return (
    <Stack gap={2}>
      {!isOnly && (
        <RowTitle>
          {deliverTo}: {resultText(copy, t)}
        </RowTitle>
      )}
      {encryptsWith && <BodyText>{t('dryRun.encryptsWith', { key: describeKey(encryptsWith) })}</BodyText>}
      {signsWith && <BodyText>{t('dryRun.signsWith', { key: describeKey(signsWith) })}</BodyText>}
      {header && (
        <details className="sg-details">
          <summary>{t('dryRun.header')}</summary>
          <pre className="sg-source">{header.map(({ name, value }) => `${name}: ${value}`).join('\n')}</pre>
        </details>
      )}
    </Stack>
  );
}

const describeKey = ({ name, issuer, fingerprint }: NonNullable<Copy['signsWith']>): string =>
  [name, issuer, fingerprint.slice(0, FINGERPRINT_DIGITS_SHOWN)].filter((part) => part !== '').join(' · ');
