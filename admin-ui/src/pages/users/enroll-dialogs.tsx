/** Dialogs that add users, singly or from a file. */
import { Box, Button, FileInput, Group, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { SecondaryButton } from '../../components/buttons.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { fileAsBase64 } from '../../components/files.ts';
import { FormDialog } from '../../components/form-dialog.tsx';
import { StackForm } from '../../components/forms.tsx';
import { ListCard } from '../../components/lists.tsx';
import { ErrorNotice, Notice } from '../../components/notice.tsx';
import { BodyText } from '../../components/text.tsx';
import { useAction } from '../../components/use-action.ts';
import { useForm } from '../../components/use-form.ts';

/** Gives a user a seat. Their mail is then signed, and their keys are created on first use. */
export function EnrollDialog({ opened, onClose }: { opened: boolean; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({ address: '', name: '' });
  const { address, name } = form.values;
  return (
    <FormDialog
      opened={opened}
      title={t('people.enroll')}
      explanation={t('people.enrollText')}
      form={form}
      onClose={onClose}
      onSubmit={() => api.people.enroll.mutate({ address: address.trim(), name: name.trim() })}
      success={t('people.added', { address: address.trim() })}
      invalidates={[['people']]}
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
    { invalidates: [['people']] },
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
  const count = (wanted: string): number =>
    enroll.data?.filter(({ outcome }) => outcome === wanted).length ?? 0;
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
          <ListCard
            name={t('importOutcome.refused')}
            rows={refused}
            columns={[
              { label: t('list.address'), value: (row) => row.address },
              { label: t('list.details'), value: (row) => row.note },
            ]}
            renderRow={(row) => (
              <BodyText key={refused.indexOf(row)} className="sg-row sg-long">
                {row.address}: {row.note}
              </BodyText>
            )}
          />
        </Box>
      )}
    </Dialog>
  );
}
