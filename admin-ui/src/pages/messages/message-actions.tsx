/** The buttons and the dialog for acting on quarantined and queued messages: in a row, for a selection or in a trace. */
import { Button, Text } from '@mantine/core';
import {
  IconArrowBackUp,
  IconPlayerPause,
  IconPlayerPlay,
  IconRefresh,
  IconSend,
  IconTrash,
} from '@tabler/icons-react';
import { useMutation } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { isApiError } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import { RowButton } from '#ui/components/buttons.tsx';
import { TextField } from '#ui/components/fields.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatNumber } from '#ui/components/format.tsx';
import { RowMenu } from '#ui/components/row-menu.tsx';
import { toast, toastError } from '#ui/components/toast.tsx';
import { type Form, useForm } from '#ui/components/use-form.ts';
import {
  applyMessageAction,
  FINDINGS,
  type MessageAction,
  type WaitingMessages,
} from './waiting-messages.ts';

const NAMED_MESSAGES_MAX = 3;
const AFFECTED_QUERIES = [trpc.mails, trpc.queue];

const ICONS = {
  release: IconSend,
  reprocess: IconRefresh,
  retry: IconRefresh,
  resume: IconPlayerPlay,
  hold: IconPlayerPause,
  bounce: IconArrowBackUp,
  delete: IconTrash,
};

const isDestructive = (action: MessageAction): boolean => action === 'bounce' || action === 'delete';

/** The messages to act on. */
interface Target {
  /** Identifies the row that the buttons belong to. Empty for buttons outside a row. */
  readonly id: string;
  findMessages(action: MessageAction): WaitingMessages | Promise<WaitingMessages>;
  onDone?(): void;
}

interface ActionRequest {
  readonly action: MessageAction;
  readonly target: Target;
}

/** Render `dialog` outside the rows, which an action may remove. */
export function useMessageActions() {
  const { t } = useTranslation();
  const [confirmation, setConfirmation] = useState<(ActionRequest & { waiting: WaitingMessages }) | null>(
    null,
  );
  const form = useForm({ text: '' });
  async function run(
    { action, target }: ActionRequest,
    waiting: WaitingMessages,
    reason: string,
  ): Promise<void> {
    try {
      await applyMessageAction(action, waiting, { reason, text: form.values.text.trim() }, t);
      target.onDone?.();
    } finally {
      await invalidate(...AFFECTED_QUERIES);
    }
  }
  const start = useMutation({
    async mutationFn(request: ActionRequest) {
      const { action, target } = request;
      const waiting = await target.findMessages(action);
      // An auditor needs a reason only for overriding a rule, and for what cannot be undone.
      const needsReason =
        isDestructive(action) || (action === 'release' && quarantineRules(waiting).length > 0);
      if (needsReason && countMessages(waiting) > 0) setConfirmation({ ...request, waiting });
      else await run(request, waiting, '');
    },
    onError: (error) =>
      isApiError(error) && error.data?.refusal === 'needs-consent'
        ? toast(`${t('approvals.asked')} ${t('approvals.thenAgain')}`, 'warn')
        : toastError(error),
  });
  const dialog = confirmation && (
    <ConfirmationDialog
      action={confirmation.action}
      waiting={confirmation.waiting}
      form={form}
      onConfirm={(reason) => run(confirmation, confirmation.waiting, reason)}
      onClose={() => setConfirmation(null)}
    />
  );
  return {
    dialog,
    running: start.isPending ? start.variables : null,
    start(request: ActionRequest): void {
      if (!start.isPending) start.mutate(request);
    },
  };
}

interface ConfirmationDialogProps {
  readonly action: MessageAction;
  readonly waiting: WaitingMessages;
  /** Holds the text of a bounce. */
  readonly form: Form<{ text: string }>;
  onConfirm(reason: string): Promise<void>;
  onClose(): void;
}

function ConfirmationDialog({ action, waiting, form, onConfirm, onClose }: ConfirmationDialogProps) {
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

const countMessages = ({ quarantined = [], queued = [] }: WaitingMessages): number =>
  quarantined.length + queued.length;
const quarantineRules = ({ quarantined = [] }: WaitingMessages): string[] => [
  ...new Set(quarantined.flatMap(({ rule }) => rule ?? [])),
];

const hasVirus = (waiting: WaitingMessages): boolean =>
  quarantineRules(waiting).some((name) => FINDINGS.get(name) === 'virus');

function releaseText(t: TFunction, overridden: readonly string[]): string {
  const findings = [...FINDINGS].filter(([name]) => overridden.includes(name));
  const rules = overridden.filter((name) => !FINDINGS.has(name));
  return [
    ...findings.map(([, kind]) => t(`messageAction.release.finding.${kind}`)),
    ...(rules.length > 0 ? [t('messageAction.release.text', { rule: rules.join(', ') })] : []),
  ].join(' ');
}

/** Reprocessing differs from releasing only where a rule would be skipped. */
export const quarantineActions = (parts: NonNullable<WaitingMessages['quarantined']>): MessageAction[] => [
  'release',
  ...(parts.some(({ rule }) => rule !== null) ? (['reprocess'] as const) : []),
  'bounce',
  'delete',
];

export const QUEUED_ACTIONS: readonly MessageAction[] = ['retry', 'hold', 'bounce', 'delete'];
export const ON_HOLD_ACTIONS: readonly MessageAction[] = ['resume', 'bounce', 'delete'];

interface ActionsProps {
  readonly actions: ReturnType<typeof useMessageActions>;
  /** The first is the main action. */
  readonly available: readonly MessageAction[];
  readonly target: Target;
}

const buttonProps = ({ actions, target }: ActionsProps, action: MessageAction) => ({
  loading: actions.running?.target.id === target.id && actions.running.action === action,
  onClick: () => actions.start({ action, target }),
});

export function ActionButtons(props: ActionsProps) {
  const { t } = useTranslation();
  return props.available.map((action) => (
    <Button
      key={action}
      size="compact-sm"
      variant={action === 'release' || isDestructive(action) ? 'filled' : 'default'}
      color={isDestructive(action) ? 'red.9' : 'seal'}
      {...buttonProps(props, action)}
    >
      {t(`messageAction.${action}.action`)}
    </Button>
  ));
}

/** The main action as a button, and the others in a menu. `label` names the row. `isMenuOnly` saves space. */
export function RowActions({
  label,
  isMenuOnly,
  ...props
}: ActionsProps & { label: string; isMenuOnly?: boolean }) {
  const { t } = useTranslation();
  const [main, ...others] = props.available;
  if (main === undefined) return null;
  return (
    <>
      {!isMenuOnly && (
        <RowButton size="compact-xs" h={24} {...buttonProps(props, main)}>
          {t(`messageAction.${main}.action`)}
        </RowButton>
      )}
      <RowMenu
        label={t('messageAction.menu', { row: label })}
        items={(isMenuOnly ? props.available : others).map((action) => ({
          action,
          icon: ICONS[action],
          visible: true,
          dangerous: isDestructive(action),
        }))}
        getLabel={(action) => t(`messageAction.${action}.action`)}
        onAction={(action) => props.actions.start({ action, target: props.target })}
      />
    </>
  );
}
