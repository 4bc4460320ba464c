/** Exports private keys to a password-protected file, requesting four-eyes approval first if that is required. */
import { PasswordInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import { saveFile } from '#ui/components/files.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { TextLink } from '#ui/components/links.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { toast } from '#ui/components/toast.tsx';
import { useApprovalRedirect } from '#ui/components/use-action.ts';
import { useForm } from '#ui/components/use-form.ts';

const PASSWORD_CHARS_MIN = 8; // The server's minimum for a private key file.

interface PrivateKeyExportDialogProps {
  readonly opened: boolean;
  readonly title: string;
  readonly explanation: string;
  /** The key ids, as they appear in the approval request. */
  readonly keyIds: string;
  onClose(): void;
  /** With an empty password, this only requests approval. */
  onSave(password: string, reason: string): Promise<Parameters<typeof saveFile>[0]>;
}

/** The state of the approval that this export may need. */
function useApproval(keyIds: string, opened: boolean): 'not-needed' | 'required' | 'waiting' | 'approved' {
  const policy = useQuery(trpc.approvals.policy.queryOptions(undefined, { enabled: opened }));
  const isRequired = policy.data?.demandedFor.includes('export-private-key') ?? false;
  const requests = useQuery(trpc.approvals.list.queryOptions(undefined, { enabled: opened && isRequired }));
  if (!isRequired) return 'not-needed';
  const ownRequests = requests.data?.filter((row) => row.isOwn && row.about.key === keyIds) ?? [];
  if (ownRequests.some(({ state }) => state === 'approved')) return 'approved';
  return ownRequests.some(({ state }) => state === 'waiting') ? 'waiting' : 'required';
}

export function PrivateKeyExportDialog(props: PrivateKeyExportDialogProps) {
  const { t } = useTranslation();
  const redirectForApproval = useApprovalRedirect();
  const form = useForm({ password: '' });
  const { password } = form.values;
  const approval = useApproval(props.keyIds, props.opened);
  const canExport = approval === 'not-needed' || approval === 'approved';

  const perform = async (reason: string): Promise<void> => {
    try {
      saveFile(await props.onSave(canExport ? password : '', reason));
      toast(t('export.saved'));
    } catch (error) {
      redirectForApproval(error);
    } finally {
      await invalidate(trpc.approvals);
    }
    form.setValues({ password: '' });
  };
  return (
    <ReasonDialog
      opened={props.opened}
      title={props.title}
      explanation={props.explanation}
      action={t(canExport ? 'export.save' : 'approvals.ask')}
      dangerous={canExport}
      blocked={approval === 'waiting' || (canExport && password.length < PASSWORD_CHARS_MIN)}
      onClose={props.onClose}
      onConfirm={perform}
    >
      {approval === 'required' && <Notice tone="calm">{t('approvals.needed')}</Notice>}
      {approval === 'waiting' && (
        <Notice tone="warn" title={t('approvals.stillWaiting')}>
          <TextLink to="/approvals">{t('approvals.toRequests')}</TextLink>
        </Notice>
      )}
      {canExport && (
        <PasswordInput
          label={t('export.password')}
          description={t('export.passwordHelp', { count: PASSWORD_CHARS_MIN })}
          {...form.field('password')}
          autoComplete="new-password"
          required
        />
      )}
    </ReasonDialog>
  );
}
