/** The dialogs that add and remove users and create their keys. */

import { Box, Button, FileInput, Group, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { errorText, TextError } from '../../api/error-text.ts';
import { invalidate } from '../../api/query-client.ts';
import type { UserRow } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { SecondaryButton } from '../../components/buttons.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { RadioGroupField } from '../../components/fields.tsx';
import { fileAsBase64 } from '../../components/files.ts';
import { FormDialog, ReasonDialog } from '../../components/form-dialog.tsx';
import { StackForm } from '../../components/forms.tsx';
import { DataTable } from '../../components/lists.tsx';
import { ErrorNotice, Notice } from '../../components/notice.tsx';
import { BodyText } from '../../components/text.tsx';
import { useAction } from '../../components/use-action.ts';
import { useForm } from '../../components/use-form.ts';

export interface UserTask {
  readonly action: 'enroll' | 'createKeys' | 'withdraw';
  /** Only `withdraw` takes several. */
  readonly addresses: readonly string[];
}

const AFFECTED = [['people'], ['domains'], ['certificates'], ['events']];

/** What the operator may do with a user. `state` is undefined if the operator cannot read it. */
export function useUserActions(state: UserRow['state'] | undefined): UserTask['action'][] {
  const can = useCan();
  const applies = {
    enroll: can('people.enroll') && state !== undefined && state !== 'active',
    createKeys: can('certificates.createKeys') && state !== 'removed' && state !== 'inactive',
    withdraw: can('people.withdraw') && state === 'active',
  };
  return (['enroll', 'createKeys', 'withdraw'] as const).filter((action) => applies[action]);
}

export function UserDialog({ task, onClose }: { task: UserTask | null; onClose(): void }) {
  if (task === null) return null;
  const [address = ''] = task.addresses;
  if (task.action === 'enroll') return <EnrollDialog address={address} onClose={onClose} />;
  if (task.action === 'createKeys') return <CreateKeysDialog address={address} onClose={onClose} />;
  return <WithdrawDialog addresses={task.addresses} onClose={onClose} />;
}

/** A user who cannot be removed does not stop the others. */
function WithdrawDialog({ addresses, onClose }: { addresses: readonly string[]; onClose(): void }) {
  const { t } = useTranslation();
  const values = { count: addresses.length, address: addresses[0] };
  async function withdraw(reason: string): Promise<void> {
    const failures: string[] = [];
    for (const address of addresses) {
      await api.people.withdraw.mutate({ address, reason }).catch((error: unknown) => {
        if (addresses.length === 1) throw error;
        failures.push(`${address}: ${errorText(error, t)}`);
      });
    }
    await invalidate(...AFFECTED);
    const cause = `${failures.length}/${addresses.length}: ${failures.join(' ')}`;
    if (failures.length > 0) throw new TextError('people.notWithdrawn', { cause });
  }
  return (
    <ReasonDialog
      title={t('people.withdrawTitle', values)}
      explanation={t('people.withdrawText', values)}
      action={t('people.withdraw')}
      dangerous
      onClose={onClose}
      onConfirm={withdraw}
      success={t('people.withdrawn', values)}
    />
  );
}

/** Creates a user's keys now instead of on first use, so that they can be given to partners. */
function CreateKeysDialog({ address, onClose }: { address: string; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({ technology: 'smime' as 'smime' | 'openpgp' });
  const { technology } = form.values;
  return (
    <ReasonDialog
      title={t('people.createKeys.title', { address })}
      explanation={t('people.createKeys.text')}
      action={t('domainKeys.renew.action')}
      needsReason={false}
      onClose={onClose}
      onConfirm={(reason) => api.certificates.createKeys.mutate({ address, technology, reason })}
      success={t('people.createKeys.done', { address })}
      invalidates={AFFECTED}
    >
      <RadioGroupField<typeof technology>
        label={t('person.key.type')}
        {...form.field('technology')}
        choices={{ smime: t('technology.smime'), openpgp: t('technology.openpgp') }}
      />
    </ReasonDialog>
  );
}

/** Gives a user a seat. Their mail is then signed, and their keys are created on first use. */
function EnrollDialog({ address: initial, onClose }: { address: string; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({ address: initial, name: '' });
  const { address, name } = form.values;
  return (
    <FormDialog
      title={t('people.enroll')}
      explanation={t('people.enrollText')}
      form={form}
      onClose={onClose}
      onSubmit={() => api.people.enroll.mutate({ address: address.trim(), name: name.trim() })}
      success={t('people.added', { address: address.trim() })}
      invalidates={AFFECTED}
    >
      <TextInput
        type="email"
        label={t('people.address')}
        {...form.field('address')}
        required
        data-autofocus
      />
      <TextInput label={t('people.name')} {...form.field('name')} />
    </FormDialog>
  );
}

/** Gives a seat to everyone in a CSV or LDIF file, and lists rejected entries with the reason. */
export function EnrollListDialog({ opened, onClose }: { opened: boolean; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({ file: null as File | null });
  const { file } = form.values;
  const enroll = useAction(
    async (list: File) => api.people.enrollList.mutate({ base64: await fileAsBase64(list) }),
    { invalidates: AFFECTED },
  );
  const close = (): void => {
    form.setValues({ file: null });
    enroll.reset();
    onClose();
  };
  const submit = form.onSubmit(() => {
    if (file) enroll.mutate(file);
  });
  const refused = enroll.data?.filter(({ outcome }) => outcome === 'refused') ?? [];
  const count = (expectedOutcome: string): number =>
    enroll.data?.filter(({ outcome }) => outcome === expectedOutcome).length ?? 0;
  return (
    <Dialog opened={opened} onClose={close} title={t('people.fromList')}>
      <StackForm onSubmit={submit}>
        <BodyText>{t('people.listText')}</BodyText>
        <FileInput label={t('people.listFile')} {...form.field('file')} required />
        <ErrorNotice error={enroll.error} />
        {enroll.data && (
          <Notice tone={refused.length > 0 ? 'warn' : 'good'}>
            {t('people.listDone', {
              enrolled: count('enrolled'),
              known: count('already-known'),
              refused: refused.length,
            })}
          </Notice>
        )}
        <Group justify="flex-end">
          <SecondaryButton onClick={close}>{t('close')}</SecondaryButton>
          <Button type="submit" loading={enroll.isPending} disabled={file === null}>
            {t('people.fromList')}
          </Button>
        </Group>
      </StackForm>
      {refused.length > 0 && (
        <Box mt="md">
          <DataTable
            name={t('importOutcome.refused')}
            rows={refused}
            columns={[
              { label: t('list.address'), value: (row) => row.address },
              { label: t('list.details'), value: (row) => row.note },
            ]}
            rowKey={(row) => String(refused.indexOf(row))}
          />
        </Box>
      )}
    </Dialog>
  );
}
