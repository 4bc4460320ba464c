/** One request for consent: what exactly, who asked and why, until when, and what can be done with it. */
import { Button, Group, Stack } from '@mantine/core';
import { Fragment } from 'react';
import { useTranslation } from 'react-i18next';
import type { ApprovalRow } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { RowButton } from '../../components/buttons.tsx';
import { certificateLink, TextLink } from '../../components/links.tsx';
import { StatusBadge, type Tone } from '../../components/mark.tsx';
import { BodyText, Caption, LongText, RowTitle } from '../../components/text.tsx';
import { formatDateTime } from '../../components/time.tsx';

export interface ApprovalDecision {
  readonly row: ApprovalRow;
  readonly decision: 'approve' | 'decline';
}

const TONES: Record<ApprovalRow['state'], Tone> = {
  waiting: 'warn',
  approved: 'good',
  declined: 'bad',
  used: 'none',
  ended: 'none',
};

const PAGES: Readonly<Record<string, '/rules' | '/mails/held'>> = {
  draft: '/rules',
  rulesBefore: '/rules',
  mails: '/mails/held',
  pastRule: '/mails/held',
};

const nameOf = (actor: string): string => actor.replace('operator/', '');

export function ApprovalItem({ row, onDecide }: { row: ApprovalRow; onDecide(one: ApprovalDecision): void }) {
  const { t } = useTranslation();
  const can = useCan();
  const { decision, state } = row;
  const isOpen = state === 'waiting' || state === 'approved';
  const decides = isOpen && can('approvals.decide');
  return (
    <div className="sg-row">
      <Group justify="space-between" align="flex-start" gap="sm">
        <RowTitle>{t(`guardedAct.${row.act}`, row.act)}</RowTitle>
        <StatusBadge tone={TONES[state]}>{t(`approvals.state.${state}`)}</StatusBadge>
      </Group>
      <Stack gap={2} mt={4}>
        {Object.entries(row.about).map(([name, value]) => (
          <LongText key={name}>
            {t(`approvals.about.${name}`, name)}:{' '}
            {value.split(', ').map((one, index) => (
              <Fragment key={one}>
                {index > 0 && ', '}
                <AboutValue name={name} value={one} />
              </Fragment>
            ))}
          </LongText>
        ))}
        <LongText>
          {t('approvals.askedBy', {
            by: nameOf(row.askedBy),
            at: formatDateTime(row.askedAtMs),
          })}
          : “{row.reason}”
        </LongText>
        {decision && (
          <LongText>
            {t(state === 'declined' ? 'approvals.declinedBy' : 'approvals.approvedBy', {
              by: nameOf(decision.by),
              at: formatDateTime(decision.atMs),
            })}
            : “{decision.reason}”
          </LongText>
        )}
        {isOpen && <Caption>{t('approvals.ends', { at: formatDateTime(row.untilMs) })}</Caption>}
      </Stack>
      {state === 'approved' && row.isOwn && <BodyText mt="xs">{t('approvals.yourTurn')}</BodyText>}
      {decides && (row.mayApprove || row.isOwn) && (
        <Group gap="xs" mt="sm">
          {state === 'waiting' && row.mayApprove && (
            <Button size="compact-sm" onClick={() => onDecide({ row, decision: 'approve' })}>
              {t('approvals.approve.action')}
            </Button>
          )}
          <RowButton onClick={() => onDecide({ row, decision: 'decline' })}>
            {t(row.isOwn ? 'approvals.takeBack' : 'approvals.decline.action')}
          </RowButton>
        </Group>
      )}
    </div>
  );
}

/** What can be looked at leads to its page. */
function AboutValue({ name, value }: { name: string; value: string }) {
  const { t } = useTranslation();
  if (name === 'from') return formatDateTime(Date.parse(value));
  const page = PAGES[name];
  if (page) {
    return (
      <TextLink size="sm" to={page}>
        {value}
      </TextLink>
    );
  }
  const [, technology, fingerprint] = /^(smime|openpgp)\/([0-9a-f]+)$/.exec(value) ?? [];
  if (!technology || !fingerprint) return t(`guardedAct.${value}`, value);
  return (
    <TextLink size="sm" {...certificateLink(value)}>
      {t(`technology.${technology}`)} {fingerprint.slice(0, 16)}…
    </TextLink>
  );
}
