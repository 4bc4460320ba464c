/** A change that needs the file of the root's key from the safe, with its password. */
import { FileInput, PasswordInput } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { fileAsBase64 } from '../../../components/save-file.ts';

interface KeyFileDialogProps {
  readonly opened: boolean;
  readonly title: string;
  readonly explanation: string;
  readonly action: string;
  readonly dangerous?: boolean;
  onClose(): void;
  onConfirm(request: { base64: string; password: string; reason: string }): Promise<unknown>;
}

export function KeyFileDialog({ onClose, onConfirm, ...texts }: KeyFileDialogProps) {
  const { t } = useTranslation();
  const [file, setFile] = useState<File | null>(null);
  const [password, setPassword] = useState('');
  const close = (): void => {
    setFile(null);
    setPassword('');
    onClose();
  };
  return (
    <ReasonDialog
      {...texts}
      blocked={file === null || password === ''}
      onClose={close}
      onConfirm={async (reason) => file && onConfirm({ base64: await fileAsBase64(file), password, reason })}
    >
      <FileInput
        label={t('authorities.key.file')}
        placeholder="root-key.p12"
        accept=".p12,.pfx"
        value={file}
        onChange={setFile}
        required
      />
      <PasswordInput
        label={t('authorities.key.filePassword')}
        value={password}
        onChange={(event) => setPassword(event.currentTarget.value)}
        autoComplete="off"
        required
      />
    </ReasonDialog>
  );
}
