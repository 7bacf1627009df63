using System.Globalization;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Copying;

/// <summary>
/// Copies a file or tree from a snapshot. The gateway chooses the permissions of each entry. An entry that fails, or
/// that ends up with other permissions than it had, is reported. A repeated run skips the files that are done.
/// </summary>
internal sealed class SnapshotRestore(Session session, bool overwrites, CancellationToken cancel)
{
    private const int MaxConcurrency = 8;

    private readonly Lock _errorLock = new();
    private bool _isCopy;
    private bool _locksOwnerOut;
    private int _restored;
    private int _unchanged;
    private int _different;
    private int _closed;
    private int _failed;
    private Errno _error = Errno.NotPermitted;

    /// <summary>An entry to restore.</summary>
    /// <param name="Client">The client whose requests are pinned to the directories of both paths.</param>
    private sealed record Item(EosClient Client, Entry Entry, string Source, string Target);

    /// <summary>Returns an entry's path in a snapshot, and the target path with symbolic links resolved.</summary>
    public static async Task<(string Source, string Target)> LocateAsync(
        EosClient client,
        string path,
        string snapshot,
        string to,
        CancellationToken cancel
    )
    {
        if (snapshot.Length == 0)
            throw new EosException(Errno.Invalid, "the name of the snapshot is empty");

        var report = await client.AdministerAsync("snapshot", "history", [path, snapshot], [new("to", to)], cancel);
        return (report.Records[0]["path"]!, report.Records[0]["to"]!);
    }

    /// <summary>Returns an entry without following a symbolic link, or null if it does not exist.</summary>
    public static async Task<Entry?> LookAsync(EosClient client, string path, CancellationToken cancel) =>
        (
            await client.AskAsync<IFinal>(
                head => new MountProtocol.Look(head, path, MountProtocol.Rights.None),
                cancel,
                Errno.NoEntry
            ) as Status
        )?.Entry;

    /// <param name="to">The path of the copy, or null for the original path.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(string path, string snapshot, string? to)
    {
        var (source, target) = await LocateAsync(session.Client, path, snapshot, to ?? path, cancel);
        _isCopy = to is not null;
        if (!_isCopy)
            await RestoreParentsAsync(source, target, $"/{TreeSnapshotSettings.DirectoryName}/{snapshot}");
        await RestoreAsync(await FindAsync(source, target));

        var counts = $"{_restored} entries restored, {_unchanged} unchanged";
        if (_failed > 0)
            counts += $", {_failed} failed";
        if (_closed > 0)
            counts += $", {_closed} came back private";
        if (_different > 0)
            counts += $", {_different} with other permissions" + (_isCopy ? "" : "; --exact restores those too");
        if (_failed > 0 || _locksOwnerOut)
            throw new EosException(_error, $"{target}: {counts}");
        session.Out.WriteLine(
            $"{(_different + _closed == 0 ? "success" : "warning")}: {PlainText.OneLine(target)}: {counts}"
        );
        return 0;
    }

    private static string ParentOf(string path) => path[..Math.Max(1, path.LastIndexOf('/'))];

    private static ulong InodeOf(Entry entry) => entry.Origin == default ? entry.Id : entry.Origin.Value;

    private async Task<Entry> GetAsync(EosClient client, string path) =>
        await LookAsync(client, path, cancel) ?? throw new EosException(Errno.NoEntry, $"{path}: no such entry");

    private async Task<Item> FindAsync(string source, string target) =>
        new(session.Client, await GetAsync(session.Client, source), source, target);

    /// <summary>Restores the directories above an entry that were deleted with it.</summary>
    private async Task RestoreParentsAsync(string source, string target, string top)
    {
        if (
            source.EndsWith(top, StringComparison.Ordinal)
            || await LookAsync(session.Client, ParentOf(target), cancel) is not null
        )
            return;
        await RestoreParentsAsync(ParentOf(source), ParentOf(target), top);
        var parent = await FindAsync(ParentOf(source), ParentOf(target));
        await MakeDirectoryAsync(parent);
        await CompareAsync(parent, existing: null);
    }

    private async Task RestoreAsync(Item item)
    {
        try
        {
            var existing = await LookAsync(item.Client, item.Target, cancel);
            var isDirectory = item.Entry.Kind == EntryKind.Directory;
            var isNew = await (isDirectory ? RestoreDirectoryAsync(item, existing) : RestoreFileAsync(item, existing));
            if (isNew || !(_isCopy && isDirectory))
                await CompareAsync(item, isNew ? null : existing);
            Interlocked.Increment(ref isNew ? ref _restored : ref _unchanged);
        }
        catch (EosException error) when (error.Why != Errno.NoNetwork)
        {
            lock (_errorLock)
            {
                (_failed, _error) = (_failed + 1, error.Why);
                session.Terminal.Error.WriteLine($"error: {PlainText.OneLine(error.Message)}");
            }
        }
    }

    /// <summary>Names an entry whose permissions are not those of the snapshot.</summary>
    /// <param name="existing">The entry if it was left as it is, or null if it was restored.</param>
    private async Task CompareAsync(Item item, Entry? existing)
    {
        var restored = existing ?? await GetAsync(item.Client, item.Target);
        if (existing is null && IsPrivate(restored) && !IsPrivate(item.Entry))
            lock (_errorLock)
            {
                _closed++;
                session.Terminal.Error.WriteLine(
                    $"warning: {PlainText.OneLine(item.Target)}: came back private, because a share, link or team "
                        + "could give it new readers; 'eos share open' opens it"
                );
            }

        var (then, now) = (item.Entry.Attributes, restored.Attributes);
        var isSame = (then.Owner, then.Mode, item.Entry.SetIds) == (now.Owner, now.Mode, restored.SetIds);
        if (isSame && !then.Extended && !now.Extended)
            return;

        // A node of an earlier release does not know this command.
        var options = NoOptions.Add("access", _isCopy ? "copy" : "original");
        var answer = await item.Client.AskAsync<IFinal>(
            head => new Administer(head, "snapshot", "compare", [item.Target, item.Source], options),
            cancel,
            Errno.Invalid
        );
        var differences = (answer as Report)?.Lines[0] ?? (isSame ? "" : "owner or mode");
        if (differences.Length == 0)
            return;
        lock (_errorLock)
        {
            _different++;
            _locksOwnerOut |= !_isCopy && LocksOwnerOut(item.Entry, restored);
            session.Terminal.Error.WriteLine(PlainText.OneLine($"warning: {item.Target}: not restored: {differences}"));
        }
    }

    /// <returns>The id and the intended mode of the directory, or null if it already existed.</returns>
    private async Task<AdminRecord?> MakeDirectoryAsync(Item item)
    {
        var options = _isCopy ? NoOptions : NoOptions.Add("quota", "");
        var report = await item.Client.AdministerAsync(
            "snapshot",
            "mkdir",
            [item.Source, item.Target],
            options,
            cancel
        );
        return report.Records.FirstOrDefault();
    }

    private async Task<bool> RestoreDirectoryAsync(Item item, Entry? existing)
    {
        var (_, entry, source, target) = item;
        if (await item.Client.InfoAsync(source, cancel) is DirectoryInformation { Directory.Exclusion.IsActive: true })
            throw new EosException(Errno.NoData, $"{target}: is skipped, because the snapshot left it out");
        if (existing is null)
            RequireRestorable(entry, source);

        var created = await MakeDirectoryAsync(item);
        var id = created?["id"] is { } text
            ? ulong.Parse(text, CultureInfo.InvariantCulture)
            : (existing ?? await GetAsync(item.Client, target)).Id;
        var client = item.Client.At(new(target, id, IsFile: false), new(source, entry.Id, IsFile: false));
        var directories = new List<Item>();
        await Parallel.ForEachAsync(
            FilesAsync(),
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = cancel },
            async (file, _) => await RestoreAsync(file)
        );
        foreach (var directory in directories)
            await RestoreAsync(directory);
        if (created is null)
            return false;

        await client.AskAsync<IFinal>(
            head => new MountProtocol.ChangeTimes(head, target, null, entry.Attributes.Times.Modified),
            cancel,
            Errno.NotPermitted
        );
        var mode = uint.Parse(created["mode"]!, CultureInfo.InvariantCulture);
        if ((mode & Modes.OwnerBits) != Modes.OwnerBits)
            await client.ChangeModeAsync(target, mode, cancel);
        return true;

        async IAsyncEnumerable<Item> FilesAsync()
        {
            await foreach (var child in client.ListAsync(source, detailed: true, cancel))
            {
                var below = new Item(client, child, $"{source}/{child.Name}", $"{target}/{child.Name}");
                if (child.Kind == EntryKind.Directory)
                    directories.Add(below);
                else
                    yield return below;
            }
        }
    }

    private async Task<bool> RestoreFileAsync(Item item, Entry? existing)
    {
        var (_, entry, source, target) = item;
        if (existing is not null && IsSame(entry, existing) && !(overwrites && IsWider(existing, entry)))
            return false;
        RequireRestorable(entry, source);
        if (existing is not null && existing.Kind != entry.Kind)
            throw new EosException(
                Errno.Exists,
                $"{target}: exists as another kind of entry; move it away, or use --to"
            );
        if (existing is not null && !overwrites)
            throw new EosException(Errno.Exists, $"{target}: has changed since; --force overwrites it");

        if (entry.Kind == EntryKind.Link)
        {
            await RestoreLinkAsync(item, replace: existing is not null);
            return true;
        }

        try
        {
            await CopyAsync(item, target, overwrite: existing is not null);
        }
        catch (EosException error) when (error.Why == Errno.TooManyLinks || IsReadOnly(existing, error))
        {
            await ReplaceNameAsync(item);
        }
        return true;
    }

    private async Task RestoreLinkAsync(Item item, bool replace)
    {
        await item.Client.LinkAsync(item.Target, item.Entry.Target, replace, cancel);
        var link = await GetAsync(item.Client, item.Target);
        try
        {
            string[] arguments =
            [
                item.Target,
                item.Source,
                $"{RestoreAction.Update}",
                $"{InodeOf(item.Entry)}",
                $"{InodeOf(link)}",
            ];
            await item.Client.AdministerAsync("snapshot", "apply", arguments, null, cancel);
        }
        catch (EosException error) when (error.Why is Errno.Invalid or Errno.NotSupported or Errno.NotPermitted)
        {
            // With a token, or during an upgrade, the link stays the caller's. The comparison reports that.
        }
    }

    private async Task CopyAsync(Item item, string target, bool overwrite)
    {
        await using var data = await item.Client.OpenReadAsync(item.Source, cancel);
        var options = new PutOptions(item.Entry.Size, overwrite)
        {
            Query = NoOptions.Add(CopyOptions.Restores, item.Source),
        };
        await item.Client.PutAsync(target, data, options, cancel: cancel);
    }

    /// <summary>Replaces a hard link or a read-only file by a rename, so other names keep their data.</summary>
    private async Task ReplaceNameAsync(Item item)
    {
        var temporary = $"{ParentOf(item.Target)}/.restore-{Guid.NewGuid():N}";
        await CopyAsync(item, temporary, overwrite: false);
        try
        {
            await item.Client.AskAsync<Done>(
                head => new Rename(head, temporary, item.Target, true) { IsExact = true },
                cancel
            );
        }
        catch (EosException error) when (error.Why != Errno.NoNetwork)
        {
            await item.Client.RemoveAsync(temporary, cancel: cancel);
            throw;
        }
    }

    private static void RequireRestorable(Entry entry, string source)
    {
        if (entry.Special != default)
            throw new EosException(Errno.NotSupported, $"{source}: is a special file; use --exact");
        if (!EntryRoles.OfName(entry.Name).IsListed())
            throw new EosException(
                Errno.NotSupported,
                $"{ParentOf(source)}: has an S3 key that is no file name, such as 'dir/'; use --exact"
            );
    }

    private static bool IsReadOnly(Entry? existing, EosException error) =>
        error.Why is Errno.AccessDenied or Errno.NotPermitted && (existing?.Attributes.Mode & Modes.OwnerWrite) == 0;

    /// <summary>Checks whether today's mode keeps the owner of that time from reading the entry.</summary>
    private static bool LocksOwnerOut(Entry entry, Entry restored)
    {
        var (then, now) = (entry.Attributes, restored.Attributes);
        var needed =
            now.Owner.Uid == then.Owner.Uid ? Modes.OwnerRead
            : now.Owner.Gid == then.Owner.Gid ? Modes.GroupRead
            : Modes.OthersRead;
        return then.Owner.Uid != 0 && (then.Mode & Modes.OwnerRead) != 0 && (now.Mode & needed) == 0;
    }

    private static bool IsPrivate(Entry entry) =>
        PrivateEntries.IsPrivate(entry.Attributes.Mode) && !entry.IsModeInherited;

    private static bool IsWider(Entry existing, Entry entry) =>
        (existing.Attributes.Mode & ~entry.Attributes.Mode) != 0;

    /// <summary>Checks for the same contents. The time alone proves nothing, because ransomware can keep it.</summary>
    private static bool IsSame(Entry entry, Entry existing) =>
        (entry.Kind, entry.Size, entry.Target, entry.Special)
            == (existing.Kind, existing.Size, existing.Target, existing.Special)
        && (
            entry.Kind == EntryKind.Link
            || (
                entry.Attributes.Times.Modified == existing.Attributes.Times.Modified
                && (entry.Size == 0 || (entry.Checksum.Hex.Length > 0 && entry.Checksum == existing.Checksum))
            )
        );
}
