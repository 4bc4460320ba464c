/** Decides which actions on waiting messages need a reason, and asks for it. */

import { Text } from '@mantine/core';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { TextField } from '#ui/components/fields.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatNumber } from '#ui/components/format.tsx';
import type { Form } from '#ui/components/use-form.ts';
import { FINDINGS, type MessageAction, type WaitingMessages } from './waiting-messages.ts';

const NAMED_MESSAGES_MAX = 3;

export const isDestructive = (action: MessageAction): boolean => action === 'bounce' || action === 'delete';

const countMessages = ({ quarantined = [], queued = [] }: WaitingMessages): number =>
  quarantined.length + queued.length;

const quarantineRules = ({ quarantined = [] }: WaitingMessages): string[] => [
  ...new Set(quarantined.flatMap(({ rule }) => rule ?? [])),
];

const hasVirus = (waiting: WaitingMessages): boolean =>
  quarantineRules(waiting).some((name) => FINDINGS.get(name) === 'virus');

/** An auditor needs a reason only for overriding a rule, and for what cannot be undone. */
export function needsConfirmation(action: MessageAction, waiting: WaitingMessages): boolean {
  const overridesRule = action === 'release' && quarantineRules(waiting).length > 0;
  return (isDestructive(action) || overridesRule) && countMessages(waiting) > 0;
}

interface ConfirmationDialogProps {
  readonly action: MessageAction;
  readonly waiting: WaitingMessages;
  /** Holds the text of a bounce. */
  readonly form: Form<{ text: string }>;
  onConfirm(reason: string): Promise<void>;
  onClose(): void;
}

export function ConfirmationDialog({ action, waiting, form, onConfirm, onClose }: ConfirmationDialogProps) {
  const { t } = useTranslation();
  return (
    <ReasonDialog
      size="lg"
      title={t(`messageAction.${action}.title`, { count: countMessages(waiting) })}
      explanation={
        action === 'release' ? releaseText(t, quarantineRules(waiting)) : t(`messageAction.${action}.text`)
      }
      action={t(`messageAction.${action}.action`)}
      dangerous={isDestructive(action) || (action === 'release' && hasVirus(waiting))}
      form={form}
      onConfirm={onConfirm}
      onClose={onClose}
    >
      <AffectedMessages {...waiting} />
      {action === 'bounce' && (
        <TextField
          label={t('messageAction.bounce.label')}
          description={t('messageAction.bounce.help')}
          {...INPUTS.queue.actOnHeld.text}
          {...form.field('text')}
        />
      )}
    </ReasonDialog>
  );
}

/** Names the messages, because the dialog covers their rows. */
function AffectedMessages({ quarantined = [], queued = [] }: WaitingMessages) {
  const { t } = useTranslation();
  const lines = [
    ...quarantined,
    ...queued.map(({ sender, waiting }) => ({ sender, recipients: waiting })),
  ].flatMap(({ sender, recipients }) => (recipients ? `${sender || '<>'} → ${recipients.join(', ')}` : []));
  if (lines.length === 0) return null;
  const hiddenCount = lines.length - NAMED_MESSAGES_MAX;
  return (
    <Text size="sm" className="sg-long" style={{ whiteSpace: 'pre-line' }}>
      {lines.slice(0, NAMED_MESSAGES_MAX).join('\n')}
      {hiddenCount > 0 && `\n${t('messageAction.more', { number: formatNumber(hiddenCount) })}`}
    </Text>
  );
}

function releaseText(t: TFunction, overridden: readonly string[]): string {
  const findings = [...FINDINGS].filter(([name]) => overridden.includes(name));
  const rules = overridden.filter((name) => !FINDINGS.has(name));
  return [
    ...findings.map(([, kind]) => t(`messageAction.release.finding.${kind}`)),
    ...(rules.length > 0 ? [t('messageAction.release.text', { rule: rules.join(', ') })] : []),
  ].join(' ');
}
