/** Downloads a script for Exchange Online. */
import { Button } from '@mantine/core';
import { IconDownload } from '@tabler/icons-react';
import { useMutation } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { runs } from '../../../components/buttons.tsx';
import { ErrorNotice } from '../../../components/notice.tsx';
import { saveFile } from '../../../components/save-file.ts';

interface ScriptButtonProps {
  readonly name: string;
  readonly what: 'connect' | 'undo';
  readonly disabled?: boolean;
}

export function ScriptButton({ name, what, disabled = false }: ScriptButtonProps) {
  const { t } = useTranslation();
  const download = useMutation({
    async mutationFn() {
      const { fileName, text } = await api.cloudGuide.script.mutate({ name, what });
      // It is ASCII.
      saveFile({ fileName, mediaType: 'text/plain', base64: btoa(text) });
    },
  });
  return (
    <>
      <Button
        variant={what === 'undo' ? 'default' : 'filled'}
        leftSection={<IconDownload size={16} aria-hidden />}
        disabled={disabled}
        {...runs(download)}
      >
        {t(`cloud.script.${what}`)}
      </Button>
      <ErrorNotice error={download.error} />
    </>
  );
}

/** What to type in PowerShell. */
export function Commands({ lines }: { lines: readonly string[] }) {
  return <pre className="sg-source sg-mail-source">{lines.join('\n')}</pre>;
}
