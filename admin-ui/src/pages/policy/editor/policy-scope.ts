/** Whose rule book the page shows: the common one, or that of one organisation. */
import { createContext, useContext } from 'react';

/** Undefined: the common one; for an operator of one organisation its own. */
export const PolicyScope = createContext<string | undefined>(undefined);

export const usePolicyScope = (): { readonly organisation?: string } => {
  const organisation = useContext(PolicyScope);
  return organisation === undefined ? {} : { organisation };
};
