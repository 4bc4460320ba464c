/** A message that the user writes, to see what the rules do with it. */
import { FileInput, Textarea, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import { fileAsBase64 } from '#ui/components/files.ts';
import { dialogTexts, FormDialog } from '#ui/components/form-dialog.tsx';
import { splitList, useForm } from '#ui/components/use-form.ts';

interface ComposeDialogProps {
  readonly opened: boolean;
  onClose(): void;
  onSent(sent: Awaited<ReturnType<typeof api.mailbox.send.mutate>>): void;
}

export function ComposeDialog({ opened, onClose, onSent }: ComposeDialogProps) {
  const { t } = useTranslation();
  const form = useForm({
    from: 'alice@example.org',
    to: 'hanna@patient.example',
    subject: '[secure] ',
    text: '',
    file: null as File | null,
  });
  const send = async (): Promise<void> => {
    const { file, to, ...message } = form.values;
    const attachment = file ? { name: file.name, base64: await fileAsBase64(file) } : undefined;
    onSent(await api.mailbox.send.mutate({ ...message, to: splitList(to), attachment }));
  };
  return (
    <FormDialog
      {...dialogTexts(t, 'mailbox.compose')}
      size="lg"
      opened={opened}
      onClose={onClose}
      form={form}
      invalidates={[trpc.mailbox.list]}
      onSubmit={send}
    >
      <TextInput
        label={t('mailbox.compose.from')}
        description={t('mailbox.compose.fromHelp')}
        {...form.field('from')}
        required
      />
      <TextInput
        label={t('mailbox.compose.to')}
        description={t('mailbox.compose.toHelp')}
        {...form.field('to')}
        required
      />
      <TextInput
        label={t('mailbox.subject')}
        {...form.field('subject')}
        {...INPUTS.mailbox.send.subject}
        data-autofocus
      />
      <Textarea label={t('mailbox.compose.body')} {...form.field('text')} autosize minRows={4} maxRows={12} />
      <FileInput label={t('mailbox.compose.attachment')} {...form.field('file')} clearable />
    </FormDialog>
  );
}
