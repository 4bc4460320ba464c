/** Import by dropping files, or choosing them: what is in them to compare first, then what was imported, entry by entry. */
import { Button, Group, PasswordInput, Stack, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { errorText } from '../../api/error-text.ts';
import { SecondaryButton } from '../../components/buttons.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { InlineForm, StackForm } from '../../components/forms.tsx';
import { TextLink } from '../../components/links.tsx';
import { Notice } from '../../components/notice.tsx';
import { useForm } from '../../components/use-form.ts';
import { Dropzone } from './dropzone.tsx';
import { ReportList } from './report-list.tsx';
import { type ImportedFile, useImport } from './use-import.ts';

export function ImportDialog({ opened, onClose }: { opened: boolean; onClose(): void }) {
  const { t } = useTranslation();
  const importing = useImport();
  const { files, isPending } = importing;
  const close = (): void => {
    importing.reset();
    onClose();
  };
  return (
    <Dialog opened={opened} onClose={close} title={t('import.title')} size="lg">
      <Stack>
        <Dropzone busy={isPending} onFiles={importing.choose} />
        <TextLink size="sm" onClick={close} to="/certificates/import">
          {t('importMany.open')}
        </TextLink>
        {files.map((one) => (
          <OneFile
            key={one.file.name}
            one={one}
            busy={isPending}
            onLeave={close}
            onPassword={(password) => importing.unlock(one, password)}
          />
        ))}
        {files.some(({ state }) => state === 'looked-at') && (
          <Confirm busy={isPending} onConfirm={importing.record} />
        )}
        <Group justify="flex-end">
          <SecondaryButton onClick={close}>{t('close')}</SecondaryButton>
        </Group>
      </Stack>
    </Dialog>
  );
}

interface OneFileProps {
  readonly one: ImportedFile;
  readonly busy: boolean;
  onLeave(): void;
  onPassword(password: string): void;
}

function OneFile({ one, busy, onLeave, onPassword }: OneFileProps) {
  const { t } = useTranslation();
  const { file, state, report, error } = one;
  if (state === 'locked') {
    return <AskPassword name={file.name} tried={one.password} busy={busy} onPassword={onPassword} />;
  }
  if (state === 'failed') {
    return (
      <Notice tone="bad" title={file.name}>
        {errorText(error, t)}
      </Notice>
    );
  }
  return report && <ReportList fileName={file.name} report={report} onLeave={onLeave} />;
}

/** Trust is given here: partners' certificates are used from now on. */
function Confirm({ busy, onConfirm }: { busy: boolean; onConfirm(reason: string): void }) {
  const { t } = useTranslation();
  const form = useForm({ reason: '' });
  return (
    <StackForm onSubmit={form.onSubmit(() => onConfirm(form.values.reason.trim()))} gap="xs">
      <Notice tone="calm">{t('import.compare')}</Notice>
      <Group align="flex-end">
        <TextInput flex={1} label={t('import.reason')} {...form.field('reason')} maxLength={500} />
        <Button type="submit" loading={busy}>
          {t('import.confirm')}
        </Button>
      </Group>
    </StackForm>
  );
}

interface AskPasswordProps {
  readonly name: string;
  /** The one that did not open it; empty before the first. */
  readonly tried: string;
  readonly busy: boolean;
  onPassword(password: string): void;
}

function AskPassword({ name, tried, busy, onPassword }: AskPasswordProps) {
  const { t } = useTranslation();
  const form = useForm({ password: '' });
  const { password } = form.values;
  return (
    <InlineForm onSubmit={form.onSubmit(() => onPassword(password))} gap="md">
      <PasswordInput
        flex={1}
        label={t('import.password', { name })}
        error={tried !== '' && tried === password && !busy ? t('import.wrongPassword') : null}
        {...form.field('password')}
        autoComplete="off"
        autoFocus
      />
      <Button type="submit" loading={busy}>
        {t('import.again')}
      </Button>
    </InlineForm>
  );
}
