/** Closes an account, or removes the second step of its owner: after a reason. */
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { WEBMAIL_KEY } from './use-webmail.ts';

const CHANGES = {
  close: { call: api.webmail.close, done: 'webmail.closed' },
  secondStep: { call: api.webmail.removeSecondStep, done: 'webmail.secondStepRemoved' },
} as const;

interface ChangeDialogProps {
  readonly action: keyof typeof CHANGES;
  /** Null: not asked for. */
  readonly address: string | null;
  onClose(): void;
}

export function ChangeDialog({ action, address, onClose }: ChangeDialogProps) {
  const { t } = useTranslation();
  return (
    <ReasonDialog
      opened={address !== null}
      title={t(`webmail.action.${action}`)}
      explanation={t(`webmail.explain.${action}`, { address })}
      dangerous
      onClose={onClose}
      onConfirm={async (reason) => address && CHANGES[action].call.mutate({ address, reason })}
      success={t(CHANGES[action].done, { address })}
      invalidates={[WEBMAIL_KEY]}
    />
  );
}
