/** Puts a text into the clipboard, and says so for a moment. */
import { CopyButton } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { SecondaryButton } from './buttons.tsx';

export function CopyTextButton({ text }: { text: string }) {
  const { t } = useTranslation();
  return (
    <CopyButton value={text}>
      {({ copied, copy }) => (
        <SecondaryButton onClick={copy}>{t(copied ? 'copied' : 'copy')}</SecondaryButton>
      )}
    </CopyButton>
  );
}
