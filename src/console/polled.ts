// A hook for views that are not in the event stream: they are fetched only while a page shows them.

import { useEffect, useState } from "preact/hooks";

/**
 * The latest result of `load`; undefined until there is one.
 * @param load must keep its identity between renders. A new function starts over
 */
export function usePolled<View>(load: () => Promise<View>, intervalMs: number): View | undefined {
  const [view, setView] = useState<View>();
  useEffect(() => {
    setView(undefined);
    let isActive = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const poll = async (): Promise<void> => {
      const latest = await load();
      if (!isActive) return;
      setView(latest);
      timer = setTimeout(poll, intervalMs);
    };
    void poll();
    return () => {
      isActive = false;
      clearTimeout(timer);
    };
  }, [load, intervalMs]);
  return view;
}
