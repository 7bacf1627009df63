using System.Globalization;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Copying;

/// <summary>
/// Copies a file or tree from a snapshot. The gateway chooses the permissions of each entry. An entry that fails is
/// reported and skipped, and a repeated run skips the files that are done.
/// </summary>
internal sealed class SnapshotRestore(Session session, bool overwrites, CancellationToken cancel)
{
    private const int MaxConcurrency = 8;

    private const uint OwnerBits = 0x1c0,
        OwnerWrite = 0x80;

    private readonly EosClient _client = session.Client;
    private readonly Lock _errorLock = new();
    private int _restored;
    private int _unchanged;
    private int _failed;
    private Errno _error;

    /// <param name="to">The path of the copy, or null for the original path.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(string path, string snapshot, string? to)
    {
        if (snapshot.Length == 0)
            throw new EosException(Errno.Invalid, "the name of the snapshot is empty");

        var found = (
            await _client.AdministerAsync("snapshot", "history", [path, snapshot], [new("to", to ?? path)], cancel)
        ).Records[0];
        var (source, target) = (found["path"]!, found["to"]!);
        if (to is null)
            await RestoreParentsAsync(source, target, $"/{TreeSnapshotSettings.DirectoryName}/{snapshot}");
        await RestoreAsync(
            await LookAsync(source) ?? throw new EosException(Errno.NoEntry, $"{source}: no such entry"),
            source,
            target
        );

        var counts = $"{_restored} entries restored, {_unchanged} unchanged";
        if (_failed > 0)
            throw new EosException(_error, $"{target}: {counts}, {_failed} failed");
        session.Out.WriteLine($"success: {PlainText.OneLine(target)}: {counts}");
        return 0;
    }

    private static string ParentOf(string path) => path[..path.LastIndexOf('/')];

    /// <summary>Restores the directories above an entry that were deleted with it.</summary>
    private async Task RestoreParentsAsync(string source, string target, string top)
    {
        if (source.EndsWith(top, StringComparison.Ordinal) || await LookAsync(ParentOf(target)) is not null)
            return;
        await RestoreParentsAsync(ParentOf(source), ParentOf(target), top);
        await MakeDirectoryAsync(ParentOf(source), ParentOf(target));
    }

    /// <summary>Returns an entry without following a symbolic link, or null if it does not exist.</summary>
    private async Task<Entry?> LookAsync(string path) =>
        (
            await _client.AskAsync<IFinal>(
                head => new MountProtocol.Look(head, path, MountProtocol.Rights.None),
                cancel,
                Errno.NoEntry
            ) as Status
        )?.Entry;

    private async Task RestoreAsync(Entry entry, string source, string target)
    {
        try
        {
            var isNew = await (
                entry.Kind == EntryKind.Directory
                    ? RestoreDirectoryAsync(entry, source, target)
                    : RestoreFileAsync(entry, source, target)
            );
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

    /// <returns>The mode that the directory is meant to have, or null if it already existed.</returns>
    private async Task<uint?> MakeDirectoryAsync(string source, string target) =>
        (await _client.AdministerAsync("snapshot", "mkdir", [source, target], null, cancel)).Records is [var made]
            ? uint.Parse(made["mode"]!, CultureInfo.InvariantCulture)
            : null;

    private async Task<bool> RestoreDirectoryAsync(Entry entry, string source, string target)
    {
        if (await LookAsync(target) is null)
            RequireRestorable(entry, source);
        var created = await MakeDirectoryAsync(source, target);
        var directories = new List<Entry>();
        await Parallel.ForEachAsync(
            FilesAsync(),
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = cancel },
            async (file, _) => await RestoreAsync(file, $"{source}/{file.Name}", $"{target}/{file.Name}")
        );
        foreach (var directory in directories)
            await RestoreAsync(directory, $"{source}/{directory.Name}", $"{target}/{directory.Name}");
        if (created is not { } mode)
            return false;

        await _client.AskAsync<IFinal>(
            head => new MountProtocol.ChangeTimes(head, target, null, entry.Attributes.Times.Modified),
            cancel,
            Errno.NotPermitted
        );
        if ((mode & OwnerBits) != OwnerBits)
            await _client.ChangeModeAsync(target, mode, cancel);
        return true;

        async IAsyncEnumerable<Entry> FilesAsync()
        {
            await foreach (var child in _client.ListAsync(source, detailed: true, cancel))
            {
                if (child.Kind == EntryKind.Directory)
                    directories.Add(child);
                else
                    yield return child;
            }
        }
    }

    private async Task<bool> RestoreFileAsync(Entry entry, string source, string target)
    {
        var existing = await LookAsync(target);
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
            await _client.LinkAsync(target, entry.Target, replace: existing is not null, cancel);
            return true;
        }

        try
        {
            await CopyAsync(entry, source, target, overwrite: existing is not null);
        }
        catch (EosException error) when (error.Why == Errno.TooManyLinks || IsReadOnly(existing, error))
        {
            await ReplaceNameAsync(entry, source, target);
        }
        return true;
    }

    private async Task CopyAsync(Entry entry, string source, string target, bool overwrite)
    {
        await using var data = await _client.OpenReadAsync(source, cancel);
        var options = new PutOptions(entry.Size, overwrite) { Query = NoOptions.Add(CopyOptions.Restores, source) };
        await _client.PutAsync(target, data, options, cancel: cancel);
    }

    /// <summary>Replaces a hard link or a read-only file by a rename, so other names keep their data.</summary>
    private async Task ReplaceNameAsync(Entry entry, string source, string target)
    {
        var temporary = $"{ParentOf(target)}/.restore-{Guid.NewGuid():N}";
        await CopyAsync(entry, source, temporary, overwrite: false);
        try
        {
            await _client.AskAsync<Done>(head => new Rename(head, temporary, target, true) { IsExact = true }, cancel);
        }
        catch (EosException error) when (error.Why != Errno.NoNetwork)
        {
            await _client.RemoveAsync(temporary, cancel: cancel);
            throw;
        }
    }

    private static void RequireRestorable(Entry entry, string source)
    {
        if (entry.Special != default)
            throw new EosException(Errno.NotSupported, $"{source}: is a special file; copy it on a mount");
        if (!EntryRoles.OfName(entry.Name).IsListed())
            throw new EosException(
                Errno.NotSupported,
                $"{ParentOf(source)}: has an S3 key that is no file name, such as 'dir/'; copy it with an S3 client"
            );
    }

    private static bool IsReadOnly(Entry? existing, EosException error) =>
        error.Why is Errno.AccessDenied or Errno.NotPermitted && (existing?.Attributes.Mode & OwnerWrite) == 0;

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
