/** Opens the global search, by a click or with Ctrl+K or Cmd+K. */
import { useWindowEvent } from '@mantine/hooks';
import { IconSearch } from '@tabler/icons-react';
import { lazy, Suspense, useState } from 'react';
import { useTranslation } from 'react-i18next';

const loadDialog = () => import('./search-dialog.tsx');
const SearchDialog = lazy(loadDialog);

/** Loads the dialog early, so that no keystroke is lost. A load failure is reported when it is opened. */
const preload = (): void => void loadDialog().catch(() => undefined);

const IS_APPLE = /Mac|iPad/.test(navigator.userAgent);

export function SearchButton({ onOpen }: { onOpen(): void }) {
  const { t } = useTranslation();
  const [opened, setOpened] = useState(false);
  const open = (): void => {
    onOpen();
    setOpened(true);
  };
  useWindowEvent('keydown', (event) => {
    if (!(event.ctrlKey || event.metaKey) || event.altKey || event.shiftKey) return;
    preload();
    if (event.key.toLowerCase() !== 'k') return;
    event.preventDefault();
    open();
  });
  return (
    <>
      <button
        type="button"
        className="sg-search-button"
        aria-haspopup="dialog"
        aria-keyshortcuts="Control+K Meta+K"
        onPointerEnter={preload}
        onClick={open}
      >
        <IconSearch size={16} aria-hidden />
        {t('nav.search')}
        <span aria-hidden>{IS_APPLE ? '⌘K' : t('nav.searchKeys')}</span>
      </button>
      <Suspense>{opened && <SearchDialog onClose={() => setOpened(false)} />}</Suspense>
    </>
  );
}
