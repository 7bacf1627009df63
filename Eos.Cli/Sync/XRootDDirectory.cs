using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>A directory on an XRootD server, used as the source of a sync.</summary>
/// <param name="query">The query string with its <c>?</c>, or empty. It may hold a token, so messages omit it.</param>
internal sealed class XRootDDirectory(string url, string query, DefaultEntryFactory entryFactory) : ISyncSource
{
    private const int ParallelStats = 16;

    private static XRootDLibrary Library => XRootDLibrary.Instance;

    public static bool IsUrl(string typed) => typed.Split("://") is ["root" or "roots" or "xroot" or "xroots", _, ..];

    /// <summary>Opens a URL as a source in which the entry with the empty name is the URL's directory.</summary>
    public static XRootDDirectory Connect(string typed, DefaultEntryFactory bare)
    {
        var mark = typed.IndexOf('?', StringComparison.Ordinal) is >= 0 and var at ? at : typed.Length;
        return typed[..mark].Split('/', 5) is [var scheme, "", { Length: > 0 } host, "", var path]
            ? new($"{scheme}//{host}//{path.Trim('/')}", typed[mark..], bare)
            : throw new EosException(Errno.Invalid, $"{typed[..mark]}: expected a URL of the form root://HOST//PATH");
    }

    public string PathOf(string name) => name.Length == 0 || url.EndsWith('/') ? url + name : $"{url}/{name}";

    public ISyncSource Open(SyncEntry directory) => new XRootDDirectory(PathOf(directory.Name), query, entryFactory);

    public async Task<SyncEntry?> DescribeAsync(string name, CancellationToken cancel)
    {
        if (name.Contains('?', StringComparison.Ordinal))
            throw new EosException(Errno.Invalid, $"{PathOf(name)}: skipped because its name cannot be used in a URL");
        var (isDirectory, size, modified) = await CallAsync(name, Library.Stat, cancel);
        return isDirectory ? entryFactory.Directory(name) : entryFactory.File(name, size, modified);
    }

    public async Task<List<SyncEntry>> ListAsync(CancellationToken cancel)
    {
        var entries = new List<SyncEntry>();
        foreach (
            var names in (await CallAsync("", Library.List, cancel))
                .Distinct()
                .Order(StringComparer.Ordinal)
                .Chunk(ParallelStats)
        )
            entries.AddRange(await Task.WhenAll(names.Select(TryAsync)));
        return entries;

        async Task<SyncEntry> TryAsync(string name)
        {
            try
            {
                return name.Length == 0 || name.Contains('/', StringComparison.Ordinal)
                    ? throw new EosException(
                        Errno.Invalid,
                        $"{PathOf(name)}: skipped because its name is not a valid file name"
                    )
                    : (await DescribeAsync(name, cancel))!;
            }
            catch (EosException failure)
            {
                return DefaultEntryFactory.Failed(name, failure);
            }
        }
    }

    public async Task<Stream> ReadAsync(SyncEntry file, CancellationToken cancel)
    {
        var checksum = await CallAsync(file.Name, Library.QueryChecksum, cancel);
        var opened = await CallAsync(file.Name, Library.OpenToRead, cancel);
        return new CheckedStream(
            PathOf(file.Name),
            (long)file.Size,
            (offset, into, _) =>
                new(CallAsync(file.Name, _ => Library.Read(opened, offset, into.Span), CancellationToken.None)),
            () => Library.Close(opened)
        )
        {
            Expected = checksum,
            BeforeEnd = async () =>
            {
                if (
                    await DescribeAsync(file.Name, cancel) is not { } now
                    || (now.Size, now.Modified) != (file.Size, file.Modified)
                )
                    throw new EosException(Errno.TryAgain, $"{PathOf(file.Name)}: has changed while it was copied");
            },
        };
    }

    public void Dispose() { }

    private async Task<T> CallAsync<T>(string name, Func<string, T> call, CancellationToken cancel)
    {
        try
        {
            return await Task.Run(() => call(PathOf(name) + query), cancel).WaitAsync(cancel);
        }
        catch (EosException failure)
        {
            throw new EosException(failure.Why, $"{PathOf(name)}: {failure.Message}");
        }
    }
}
