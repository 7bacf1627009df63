namespace Eos.Kernel;

/// <summary>Reads a listing that arrives in pages.</summary>
internal static class PageReader
{
    /// <summary>
    /// Returns the result of every read, starting at a cursor. A failed read is returned like a page, or throws, so the
    /// caller can tell it from the end of the listing. A page is read only when the caller asks for it.
    /// </summary>
    /// <param name="next">Returns the cursor after a page, or null after the last page or a failure.</param>
    public static async IAsyncEnumerable<TPage> ReadAsync<TCursor, TPage>(
        TCursor start,
        Func<TCursor, Task<TPage>> read,
        Func<TPage, TCursor?> next
    )
        where TCursor : class
    {
        for (var cursor = start; cursor is not null; )
        {
            var page = await read(cursor);
            yield return page;
            cursor = next(page);
        }
    }
}
