using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Copying;

/// <summary>Builds a copy plan by inspecting the sources and the target, without changing anything.</summary>
/// <param name="depth">The max number of levels to copy below a source, or null for no limit.</param>
/// <param name="onProgress">Receives the progress of the scan of a remote tree.</param>
internal sealed class CopyPlanner(
    EosClient client,
    bool recursive,
    uint? depth = null,
    Action<TreePart>? onProgress = null
)
{
    private readonly List<TransferPath> _directories = [];
    private readonly List<PrivateDirectory> _private = [];
    private readonly List<FileCopy> _files = [];
    private readonly List<EosException> _skipped = [];
    private readonly List<(string From, string To)> _withinEos = [];

    /// <summary>
    /// Plans to copy each source into the target if the target is a directory, and onto the target otherwise. As in
    /// rsync, a source directory with a trailing slash means the contents of the directory.
    /// </summary>
    public async Task<CopyPlan> PlanAsync(
        IReadOnlyList<TransferPath> sources,
        TransferPath target,
        CancellationToken cancel
    )
    {
        var intoDirectory =
            target.Kind != TransferPathKind.Stream
            && (await IsDirectoryAsync(target, cancel) || target.HasTrailingSlash);
        if (sources.Count > 1 && !intoDirectory && target.Kind != TransferPathKind.Stream)
            throw new EosException(
                Errno.NotADirectory,
                $"the target must be a directory when there are several sources: {target}"
            );
        if (target.HasTrailingSlash && recursive)
            _directories.Add(target.Below(""));
        if (
            target.Kind == TransferPathKind.Local
            && sources.FirstOrDefault(s => s.Kind == TransferPathKind.Local) is { } local
        )
            throw new EosException(Errno.Invalid, $"neither {local} nor {target} is in the namespace (/eos/…)");
        foreach (var source in sources)
        {
            try
            {
                await (
                    source.Kind switch
                    {
                        TransferPathKind.Stream => Stream(source, target, intoDirectory),
                        TransferPathKind.Local => LocalAsync(source, target, intoDirectory),
                        _ => RemoteAsync(source, target, intoDirectory, cancel),
                    }
                );
            }
            catch (EosException problem) when (sources.Count > 1 && problem.Why != Errno.NoNetwork)
            {
                _skipped.Add(problem); // Continue with the other sources.
            }
        }
        var files = sources.Count > 1 && intoDirectory ? SkipCollisions() : _files;
        return new(_directories, files, _skipped) { Private = _private, WithinEos = _withinEos };
    }

    /// <summary>Returns the first file for each target, so that the copies do not overwrite each other.</summary>
    private List<FileCopy> SkipCollisions()
    {
        var files = new List<FileCopy>();
        var sourceOf = new Dictionary<string, TransferPath>(StringComparer.Ordinal);
        foreach (var file in _files)
        {
            if (sourceOf.TryAdd(file.To.Path, file.From))
                files.Add(file);
            else if (
                sourceOf[file.To.Path] is var first
                && (first.Kind, first.Path) != (file.From.Kind, file.From.Path)
            )
                _skipped.Add(new(Errno.Exists, $"{file.From}: skipped because {first} is copied to {file.To} too"));
        }

        return files;
    }

    private Task Stream(TransferPath source, TransferPath target, bool intoDirectory)
    {
        if (intoDirectory)
            throw new EosException(
                Errno.IsADirectory,
                $"copying from standard input requires a target file name, but {target} is a directory"
            );
        _files.Add(new(source, target, null, null, null));
        return Task.CompletedTask;
    }

    private Task LocalAsync(TransferPath source, TransferPath target, bool intoDirectory)
    {
        if (!System.IO.Path.Exists(source.Path) && new FileInfo(source.Path).LinkTarget is null)
            throw new EosException(Errno.NoEntry, $"cannot read {source}");
        var kind = LocalKinds.Detect(source.Path);
        if (kind == LocalKind.Directory)
            Walk(new DirectoryInfo(source.Path), TargetRoot(source, target, intoDirectory), 0);
        else if (kind == LocalKind.Socket)
            throw UnsupportedKindError(source.Path, kind);
        else
            Add(new FileInfo(source.Path), kind, intoDirectory ? target.Below(source.Name) : target);
        return Task.CompletedTask;
    }

    private void Walk(DirectoryInfo folder, TransferPath to, uint level)
    {
        AddDirectory(to, OperatingSystem.IsWindows() ? null : (uint)folder.UnixFileMode, null);
        if (level == depth)
            return;
        var entries = new List<FileSystemInfo>();
        Try(folder, () => entries.AddRange(folder.EnumerateFileSystemInfos()));
        foreach (var entry in entries.OrderBy(e => e.Name, StringComparer.Ordinal))
            Try(entry, () => Visit(folder, entry, to.Below(entry.Name), level + 1));
    }

    /// <summary>Plans one entry of a local tree. Pipes and devices are read only if named explicitly.</summary>
    private void Visit(DirectoryInfo folder, FileSystemInfo entry, TransferPath to, uint level)
    {
        if (LocalKinds.ValidateName(folder, entry) is { } nameless)
            throw nameless;
        var kind = LocalKinds.Detect(entry.FullName);
        if (kind == LocalKind.File)
            Add(new FileInfo(entry.FullName), kind, to);
        else if (kind != LocalKind.Directory)
            throw UnsupportedKindError(entry.FullName, kind);
        else if (entry.LinkTarget is not null)
            throw new EosException(
                Errno.IsADirectory,
                $"{entry.FullName}: symbolic links to directories are not followed"
            );
        else
            Walk(new DirectoryInfo(entry.FullName), to, level);
    }

    /// <summary>Runs an action on an entry, and records the entry as skipped if the action fails.</summary>
    private void Try(FileSystemInfo entry, Action look)
    {
        try
        {
            look();
        }
        catch (EosException problem)
        {
            _skipped.Add(problem);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            _skipped.Add(Failure.FromLocal(entry.FullName, problem));
        }
    }

    /// <summary>Adds a local file to the plan. The size is recorded only for regular files.</summary>
    private void Add(FileInfo file, LocalKind kind, TransferPath to)
    {
        var real = file.LinkTarget is null ? file : (FileInfo)file.ResolveLinkTarget(returnFinalTarget: true)!;
        _files.Add(
            new(
                new TransferPath(TransferPathKind.Local, file.FullName, false),
                to,
                kind == LocalKind.File ? real.Length : null,
                null,
                Instant.From(file.LastWriteTimeUtc)
            )
        );
    }

    private static EosException UnsupportedKindError(string path, LocalKind kind) =>
        new(Errno.NotSupported, $"{path}: skipped because it is {kind.Text()}");

    private async Task RemoteAsync(
        TransferPath source,
        TransferPath target,
        bool intoDirectory,
        CancellationToken cancel
    )
    {
        var entry = await client.StatForCopyAsync(source.Path, null, cancel);
        var to = intoDirectory ? target.Below(source.Name) : target;
        if (entry.Kind == EntryKind.Directory)
            to = TargetRoot(source, target, intoDirectory);
        if (to.Kind == TransferPathKind.Remote)
            _withinEos.Add((source.Path, to.Path));
        if (entry.Kind != EntryKind.Directory)
        {
            Add(
                source.Below(""),
                entry.Kind == EntryKind.Link,
                (long)entry.Size,
                entry.Checksum,
                entry.Attributes.Times.Modified,
                entry.Attributes.Mode,
                to
            );
            return;
        }
        await WalkAsync(source.Below(""), to, cancel);
    }

    /// <summary>Plans a remote tree with a single find query, regardless of the depth of the tree.</summary>
    private async Task WalkAsync(TransferPath from, TransferPath to, CancellationToken cancel)
    {
        var query = new FindQuery { Detail = FindDetail.Records, MaxDepth = depth };
        await client.FindAsync(
            from.Path,
            query,
            part =>
            {
                _skipped.AddRange(part.Faults.Select(fault => new EosException(fault.Why, fault.Text)));
                onProgress?.Invoke(part);
                foreach (var row in part.Rows)
                {
                    var relative = row.Path[from.Path.Length..].TrimStart('/');
                    if (to.Kind == TransferPathKind.Remote && relative.Split('/').Any(HiddenNames.IsInternal))
                        continue;
                    if (row.File is not { } file)
                        AddDirectory(to.Below(relative), row.Directory?.Mode, row.Directory);
                    else
                        Add(
                            from.Below(relative),
                            file.IsLink,
                            file.Opened?.Delegation is null ? (long)file.Content.Size : null,
                            file.Content.Checksum,
                            file.Times.Modified,
                            file.Mode,
                            to.Below(relative)
                        );
                }
                return ValueTask.CompletedTask;
            },
            cancel
        );
    }

    /// <summary>Adds a remote file. Symbolic links are followed, so their size and checksum are unknown.</summary>
    /// <param name="size">The size, or null if a mount may have buffered writes.</param>
    private void Add(
        TransferPath from,
        bool isLink,
        long? size,
        Checksum checksum,
        Instant modified,
        uint mode,
        TransferPath to
    ) =>
        _files.Add(
            new(from, to, isLink ? null : size, isLink || size is null ? Checksum.None : checksum, modified)
            {
                Mode = isLink ? null : mode,
            }
        );

    private void AddDirectory(TransferPath to, uint? mode, DirectoryRecord? remote)
    {
        _directories.Add(to);
        if (remote is not null && PrivateEntries.IsHiddenByMask(remote.Mode, remote.Attributes))
            mode = Modes.OwnerBits;
        if (mode is { } known && DirectoryCopies.IsPrivate(known))
            _private.Add(
                new(to, known, remote?.Owner.Gid, remote?.Attributes.ContainsKey(PrivateEntries.InheritedKey) == true)
            );
    }

    private TransferPath TargetRoot(TransferPath source, TransferPath target, bool intoDirectory)
    {
        if (!recursive)
            throw new EosException(Errno.IsADirectory, $"{source} is a directory (use -r)");
        if (target.Kind == TransferPathKind.Stream)
            throw new EosException(
                Errno.IsADirectory,
                $"{source} is a directory and cannot be written to standard output"
            );
        return intoDirectory && !source.HasTrailingSlash ? target.Below(source.Name) : target.Below("");
    }

    private async Task<bool> IsDirectoryAsync(TransferPath place, CancellationToken cancel)
    {
        if (place.Kind == TransferPathKind.Local)
            return Directory.Exists(place.Path);
        try
        {
            return (await client.StatAsync(place.Path, cancel)).Kind == EntryKind.Directory;
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            return false;
        }
    }
}
