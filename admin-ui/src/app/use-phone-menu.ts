/** On a phone the menu lies over the page or is out of sight. Escape closes it, and the focus goes back to its button. */
import { useMediaQuery, useWindowEvent } from '@mantine/hooks';
import { useRef, useState } from 'react';

const DESKTOP_QUERY = '(min-width: 48em)'; // The library's `sm`.

export function usePhoneMenu() {
  const isPhone = !useMediaQuery(DESKTOP_QUERY, true, { getInitialValueInEffect: false });
  const [isWanted, setWanted] = useState(false);
  const burger = useRef<HTMLButtonElement>(null);
  const opened = isPhone && isWanted;
  const close = (): void => {
    if (opened) burger.current?.focus();
    setWanted(false);
  };
  useWindowEvent('keydown', ({ key }) => key === 'Escape' && close());
  return { opened, isAway: isPhone && !opened, burger, open: () => setWanted(true), close };
}
