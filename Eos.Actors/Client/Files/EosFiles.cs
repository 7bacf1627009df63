using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text;
using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Adapts a client to <see cref="IEosFiles"/>.</summary>
internal sealed class EosFiles(EosClient client) : IEosFiles
{
    public Task<Stream> OpenReadAsync(string path, CancellationToken cancellationToken) =>
        OnFileAsync<Stream>(
            Absolute(path),
            async () => new EosFileStream(await client.OpenReadAsync(path, cancellationToken), path, leaveOpen: false),
            cancellationToken
        );

    public Task<byte[]> ReadAllBytesAsync(string path, CancellationToken cancellationToken) =>
        ReadAllAsync(
            Absolute(path),
            async stream =>
            {
                if (stream.Length > Array.MaxLength)
                    throw new EosException(
                        Errno.FileTooLarge,
                        $"{path}: {stream.Length} bytes do not fit in an array; use OpenReadAsync"
                    );
                var bytes = new byte[stream.Length];
                await stream.ReadExactlyAsync(bytes, cancellationToken);
                return bytes;
            },
            cancellationToken
        );

    public Task<string> ReadAllTextAsync(string path, CancellationToken cancellationToken) =>
        ReadAllAsync(
            Absolute(path),
            stream => new StreamReader(stream).ReadToEndAsync(cancellationToken),
            cancellationToken
        );

    public Task CreateAsync(string path, Func<Stream, Task> write, CancellationToken cancellationToken) =>
        WriteAsync(Absolute(path), NotNull(write), new PutOptions(), cancellationToken);

    public Task CreateNewAsync(string path, Func<Stream, Task> write, CancellationToken cancellationToken) =>
        WriteAsync(Absolute(path), NotNull(write), new PutOptions(Overwrite: false), cancellationToken);

    /// <remarks>An upload stream learns the size of a short source, so that it is stored as a small file.</remarks>
    public Task UploadAsync(string path, Stream source, CancellationToken cancellationToken) =>
        NotNull(source).CanSeek
            ? PutAsync(Absolute(path), source, new PutOptions(), cancellationToken)
            : CreateAsync(
                path,
                to => source.CopyToAsync(to, Transfer.BufferSize, cancellationToken),
                cancellationToken
            );

    public Task WriteAllBytesAsync(string path, byte[] bytes, CancellationToken cancellationToken) =>
        UploadAsync(path, new MemoryStream(NotNull(bytes), writable: false), cancellationToken);

    public Task WriteAllTextAsync(string path, string contents, CancellationToken cancellationToken) =>
        WriteAllBytesAsync(path, Encoding.UTF8.GetBytes(NotNull(contents)), cancellationToken);

    public Task<bool> FileExistsAsync(string path, CancellationToken cancellationToken) =>
        ExistsAsync(Absolute(path), EntryKind.File, cancellationToken);

    public Task<bool> DirectoryExistsAsync(string path, CancellationToken cancellationToken) =>
        ExistsAsync(Absolute(path), EntryKind.Directory, cancellationToken);

    public Task<EosFileInfo> GetInfoAsync(string path, CancellationToken cancellationToken) =>
        OnFileAsync(
            Absolute(path),
            async () => InfoOf(path, await client.StatStoredAsync(path, cancellationToken)),
            cancellationToken
        );

    public IAsyncEnumerable<EosFileInfo> EnumerateAsync(
        string path,
        SearchOption searchOption,
        CancellationToken cancellationToken
    ) => ListAsync(Absolute(path), searchOption == SearchOption.AllDirectories, cancellationToken);

    public Task CreateDirectoryAsync(string path, CancellationToken cancellationToken) =>
        InDirectoryAsync(Absolute(path), () =>
            client.MakeDirectoryAsync(path, parents: true, cancel: cancellationToken)
        );

    public Task CopyAsync(
        string sourcePath,
        string destinationPath,
        bool overwrite,
        CancellationToken cancellationToken
    ) => CopyFileAsync(Absolute(sourcePath), Absolute(destinationPath), overwrite, cancellationToken);

    public Task MoveAsync(
        string sourcePath,
        string destinationPath,
        bool overwrite,
        CancellationToken cancellationToken
    ) => MoveEntryAsync(Absolute(sourcePath), Absolute(destinationPath), overwrite, cancellationToken);

    public Task DeleteFileAsync(string path, CancellationToken cancellationToken) =>
        InDirectoryAsync(Absolute(path), async () =>
        {
            try
            {
                await client.RemoveAsync(path, cancel: cancellationToken);
            }
            catch (EosException error) when (error.Why == Errno.NoEntry)
            {
                if (!await HasParentAsync(path, cancellationToken))
                    throw;
            }
        });

    public Task DeleteDirectoryAsync(string path, bool recursive, CancellationToken cancellationToken) =>
        InDirectoryAsync(Absolute(path), async () =>
        {
            // Removing a tree would remove a file too, which removing a directory refuses.
            if (recursive && await client.InfoAsync(path, cancellationToken) is DirectoryInformation)
                await client.RemoveTreeAsync(path, cancel: cancellationToken);
            else
                await client.RemoveDirectoryAsync(path, cancellationToken);
        });

    public Task<IReadOnlyDictionary<string, string>> GetAttributesAsync(
        string path,
        CancellationToken cancellationToken
    ) =>
        OnFileAsync<IReadOnlyDictionary<string, string>>(
            Absolute(path),
            async () => await client.AttributesAsync(path, cancellationToken),
            cancellationToken
        );

    public Task SetAttributeAsync(string path, string name, string value, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(value);
        return ChangeAttributesAsync(Absolute(path), NoOptions.Add(name, value), "", cancellationToken);
    }

    public Task RemoveAttributeAsync(string path, string name, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return ChangeAttributesAsync(Absolute(path), NoOptions, name, cancellationToken);
    }

    private Task<IFinal> ChangeAttributesAsync(
        string path,
        ImmutableSortedDictionary<string, string> set,
        string removed,
        CancellationToken cancel
    ) =>
        OnFileAsync(
            path,
            () =>
                client.AskAsync<IFinal>(
                    head => new ChangeAttributes(head, path, set, removed, false),
                    cancel,
                    expected: Errno.NoData
                ),
            cancel
        );

    /// <summary>Reads a whole file, and starts over if it is replaced meanwhile.</summary>
    private Task<T> ReadAllAsync<T>(string path, Func<Stream, Task<T>> read, CancellationToken cancel) =>
        OnFileAsync(
            path,
            () =>
                Conflicts.RetryAsync(async () =>
                {
                    await using var stream = await client.OpenReadAsync(path, cancel);
                    return await read(stream);
                }),
            cancel
        );

    private async Task WriteAsync(string path, Func<Stream, Task> write, PutOptions options, CancellationToken cancel)
    {
        CallerContext.Leave();
        var upload = await OnFileAsync(path, () => client.CreateAsync(path, options, cancel), cancel);
        try
        {
            // A callback that passes no token to its writes must not keep a canceled upload running.
            await using (cancel.Register(upload.Cancel))
            await using (var stream = new EosFileStream(upload, path, leaveOpen: true))
                await write(stream);
            await OnFileAsync(path, () => upload.CommitAsync(cancel), cancel);
        }
        finally
        {
            await upload.DiscardAsync();
        }
    }

    private Task<Stored> PutAsync(string path, Stream source, PutOptions options, CancellationToken cancel) =>
        OnFileAsync(path, () => client.PutAsync(path, source, options, null, cancel), cancel);

    private async Task CopyFileAsync(string from, string to, bool overwrite, CancellationToken cancel)
    {
        CallerContext.Leave();
        await using var source = await OpenReadAsync(from, cancel);
        var options = new PutOptions(Overwrite: overwrite) { Query = NoOptions.Add(CopyOptions.Source, from) };
        await PutAsync(to, source, options, cancel);
    }

    private async Task MoveEntryAsync(string from, string to, bool overwrite, CancellationToken cancel)
    {
        CallerContext.Leave();
        try
        {
            await client.AskAsync<Done>(head => new Rename(head, from, to, overwrite) { IsExact = true }, cancel);
        }
        catch (EosException taken) when (taken.Why is Errno.IsADirectory)
        {
            throw FileErrors.ToIOException(taken);
        }
        catch (EosException error)
        {
            foreach (var path in (string[])[from, to])
                if (error.Why == Errno.NoEntry && !await HasParentAsync(path, cancel))
                    throw FileErrors.ToDirectoryNotFound(error);
            throw FileErrors.ToException(error, from);
        }
    }

    private async IAsyncEnumerable<EosFileInfo> ListAsync(
        string path,
        bool isRecursive,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        CallerContext.Leave();
        await InDirectoryAsync(path, async () =>
        {
            if ((await client.StatAsync(path, cancel)).Kind != EntryKind.Directory)
                throw new EosException(Errno.NotADirectory, $"{path}: is not a directory");
        });

        // The stack holds the listing of each directory between the top and the current entry.
        var listings = new Stack<(string Path, IAsyncEnumerator<Entry> Entries)>();
        listings.Push((path.TrimEnd('/'), client.ListAsync(path, cancel: cancel).GetAsyncEnumerator(cancel)));
        try
        {
            while (listings.TryPeek(out var listing))
            {
                CallerContext.Leave();
                if (!await MoveNextAsync(listing.Entries, listing.Path, isTop: listings.Count == 1))
                {
                    await listings.Pop().Entries.DisposeAsync();
                    continue;
                }
                var entry = listing.Entries.Current;
                if (!EntryRoles.OfName(entry.Name).IsListed())
                    continue;

                var info = InfoOf($"{listing.Path}/{entry.Name}", entry);
                yield return info;
                if (isRecursive && info.IsDirectory)
                    listings.Push(
                        (info.FullName, client.ListAsync(info.FullName, cancel: cancel).GetAsyncEnumerator(cancel))
                    );
            }
        }
        finally
        {
            foreach (var listing in listings)
                await listing.Entries.DisposeAsync();
        }
    }

    /// <summary>Advances a listing. A subdirectory that has been removed since it was listed is empty.</summary>
    private static async ValueTask<bool> MoveNextAsync(IAsyncEnumerator<Entry> entries, string path, bool isTop)
    {
        try
        {
            return await entries.MoveNextAsync();
        }
        catch (EosException error) when (error.Why == Errno.NoEntry)
        {
            return isTop ? throw FileErrors.ToDirectoryNotFound(error) : false;
        }
        catch (EosException error)
        {
            throw FileErrors.ToException(error, path);
        }
    }

    private async Task<bool> ExistsAsync(string path, EntryKind kind, CancellationToken cancel)
    {
        CallerContext.Leave();
        try
        {
            return (await client.StatAsync(path, cancel)).Kind == kind;
        }
        catch (EosException error)
        {
            return error.Why is Errno.NoEntry or Errno.NotADirectory
                ? false
                : throw FileErrors.ToException(error, path);
        }
    }

    /// <summary>Checks whether ENOENT refers to the last name of a path. Returns true if in doubt.</summary>
    private async Task<bool> HasParentAsync(string path, CancellationToken cancel)
    {
        try
        {
            await client.StatAsync(path[..(path.TrimEnd('/').LastIndexOf('/') + 1)], cancel);
            return true;
        }
        catch (EosException error)
        {
            return error.Why is not (Errno.NoEntry or Errno.NotADirectory);
        }
    }

    /// <summary>Runs a request for a file, and translates its error.</summary>
    private async Task<T> OnFileAsync<T>(string path, Func<Task<T>> request, CancellationToken cancel)
    {
        CallerContext.Leave();
        try
        {
            return await request();
        }
        catch (EosException error)
        {
            throw error.Why == Errno.NoEntry && !await HasParentAsync(path, cancel)
                ? FileErrors.ToDirectoryNotFound(error)
                : FileErrors.ToException(error, path);
        }
    }

    /// <summary>Runs a request for which ENOENT means a missing directory, and translates its error.</summary>
    private static async Task InDirectoryAsync(string path, Func<Task> request)
    {
        CallerContext.Leave();
        try
        {
            await request();
        }
        catch (EosException error)
        {
            throw error.Why == Errno.NoEntry
                ? FileErrors.ToDirectoryNotFound(error)
                : FileErrors.ToException(error, path);
        }
    }

    private static EosFileInfo InfoOf(string path, Entry entry) =>
        new()
        {
            FullName = path.TrimEnd('/') is { Length: > 0 } trimmed ? trimmed : "/",
            IsDirectory = entry.Kind == EntryKind.Directory,
            Length = entry.Kind == EntryKind.File ? (long)entry.Size : 0,
            LastModified = entry.Attributes.Times.Modified.ToDateTimeOffset(),
            LinkTarget = entry.Kind == EntryKind.Link ? entry.Target : null,
        };

    private static string Absolute(string path, [CallerArgumentExpression(nameof(path))] string name = "") =>
        NotNull(path, name).StartsWith('/')
            ? path
            : throw new ArgumentException($"'{path}' must be an absolute path, such as /eos/dev/file", name);

    private static T NotNull<T>(T argument, [CallerArgumentExpression(nameof(argument))] string name = "") =>
        argument ?? throw new ArgumentNullException(name);
}
