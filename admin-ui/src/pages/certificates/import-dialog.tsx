/** Imports dropped or selected files. Shows a preview of their content first, then the result for each entry. */

import { Button, FileButton, Group, PasswordInput, Stack, Text, TextInput } from '@mantine/core';
import { IconFileImport } from '@tabler/icons-react';
import { type DragEvent, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { errorText } from '#ui/api/error-text.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { Dialog } from '#ui/components/dialog.tsx';
import { InlineForm, StackForm } from '#ui/components/forms.tsx';
import { TextLink } from '#ui/components/links.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { Hint } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { ReportList } from './report-list.tsx';
import { type ImportedFile, useImport } from './use-import.ts';

export function ImportDialog({ opened, onClose }: { opened: boolean; onClose(): void }) {
  const { t } = useTranslation();
  const importer = useImport();
  const { files, isPending } = importer;
  const close = (): void => {
    importer.reset();
    onClose();
  };
  return (
    <Dialog opened={opened} onClose={close} title={t('import.title')} size="lg">
      <Stack>
        <Dropzone busy={isPending} onFiles={importer.selectFiles} />
        <TextLink size="sm" onClick={close} to="/certificates/import">
          {t('importMany.open')}
        </TextLink>
        {files.map((entry) => (
          <FileResult
            key={entry.file.name}
            entry={entry}
            busy={isPending}
            onLeave={close}
            onPassword={(password) => importer.unlock(entry, password)}
          />
        ))}
        {files.some(({ state }) => state === 'previewed') && (
          <ConfirmImportForm busy={isPending} onConfirm={importer.commit} />
        )}
        <Group justify="flex-end">
          <SecondaryButton onClick={close}>{t('close')}</SecondaryButton>
        </Group>
      </Stack>
    </Dialog>
  );
}

interface FileResultProps {
  readonly entry: ImportedFile;
  readonly busy: boolean;
  onLeave(): void;
  onPassword(password: string): void;
}

function FileResult({ entry, busy, onLeave, onPassword }: FileResultProps) {
  const { t } = useTranslation();
  const { file, state, report, error } = entry;
  if (state === 'locked') {
    return (
      <PasswordPrompt name={file.name} failedPassword={entry.password} busy={busy} onPassword={onPassword} />
    );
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

/** Confirming grants trust: the imported partner certificates are used from then on. */
function ConfirmImportForm({ busy, onConfirm }: { busy: boolean; onConfirm(reason: string): void }) {
  const { t } = useTranslation();
  const form = useForm({ reason: '' });
  return (
    <StackForm onSubmit={form.onSubmit(() => onConfirm(form.values.reason.trim()))} gap="xs">
      <Notice tone="calm">{t('import.compare')}</Notice>
      <Group align="flex-end">
        <TextInput
          flex={1}
          label={t('import.reason')}
          {...form.field('reason')}
          {...INPUTS.certificates.import.reason}
        />
        <Button type="submit" loading={busy}>
          {t('import.confirm')}
        </Button>
      </Group>
    </StackForm>
  );
}

interface PasswordPromptProps {
  readonly name: string;
  /** The last password that failed, or empty before the first attempt. */
  readonly failedPassword: string;
  readonly busy: boolean;
  onPassword(password: string): void;
}

function PasswordPrompt({ name, failedPassword, busy, onPassword }: PasswordPromptProps) {
  const { t } = useTranslation();
  const form = useForm({ password: '' });
  const { password } = form.values;
  const isWrong = failedPassword !== '' && failedPassword === password && !busy;
  return (
    <InlineForm onSubmit={form.onSubmit(() => onPassword(password))} gap="md">
      <PasswordInput
        flex={1}
        label={t('import.password', { name })}
        error={isWrong ? t('import.wrongPassword') : null}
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

const ACCEPTED_EXTENSIONS = '.pem,.crt,.cer,.der,.p12,.pfx,.p7b,.p7c,.asc,.gpg,.pgp,.key';

function Dropzone({ busy, onFiles }: { busy: boolean; onFiles(files: readonly File[]): void }) {
  const { t } = useTranslation();
  const [isDragOver, setDragOver] = useState(false);
  const handleDrop = (event: DragEvent): void => {
    event.preventDefault();
    setDragOver(false);
    onFiles([...event.dataTransfer.files]);
  };
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: dropping is only an alternative to the button.
    <div
      className="sg-drop"
      data-over={isDragOver}
      onDragOver={(event) => {
        event.preventDefault();
        setDragOver(true);
      }}
      onDragLeave={() => setDragOver(false)}
      onDrop={handleDrop}
    >
      <IconFileImport size={34} stroke={1.4} aria-hidden />
      <Text fw={600}>{t('import.drop')}</Text>
      <Hint ta="center">{t('import.formats')}</Hint>
      <FileButton multiple accept={ACCEPTED_EXTENSIONS} onChange={onFiles}>
        {(props) => (
          <Button variant="default" {...props} loading={busy} data-autofocus>
            {t('import.choose')}
          </Button>
        )}
      </FileButton>
    </div>
  );
}
