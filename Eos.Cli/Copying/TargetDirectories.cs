using System.Collections.Concurrent;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Cli.Copying;

/// <summary>Creates the target directories of a copy. A failed directory affects only its own subtree.</summary>
/// <param name="makeLocal">Creates a local directory.</param>
internal sealed class TargetDirectories(Session session, Action<string> makeLocal, int jobs)
{
    private readonly ConcurrentDictionary<string, EosException> _failed = new(StringComparer.Ordinal);

    /// <summary>The errors of the topmost directories that could not be created.</summary>
    public IEnumerable<EosException> Failures =>
        _failed
            .Where(f => !HasFailed(ParentOf(f.Key)))
            .OrderBy(f => f.Key, StringComparer.Ordinal)
            .Select(f => f.Value);

    /// <summary>Checks whether a path is in, or is itself, a directory that could not be created.</summary>
    public bool HasFailed(string path)
    {
        if (_failed.IsEmpty)
            return false;
        for (var at = path; at.Length > 0; at = ParentOf(at))
            if (_failed.ContainsKey(at))
                return true;
        return false;
    }

    /// <summary>
    /// Creates private directories level by level, so that none is created implicitly as a parent. Existing directories
    /// keep their mode.
    /// </summary>
    public async Task MakePrivateAsync(IReadOnlyList<PrivateDirectory> directories, CancellationToken cancel)
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = jobs, CancellationToken = cancel };
        foreach (var level in directories.GroupBy(d => d.To.Path.Count('/')).OrderBy(level => level.Key))
            await Parallel.ForEachAsync(level.Where(d => !HasFailed(d.To.Path)), options, MakePrivateAsync);
    }

    public async Task MakeAsync(IReadOnlyList<TransferPath> directories, CancellationToken cancel)
    {
        foreach (var local in directories.Where(d => d.Kind == TransferPathKind.Local && !HasFailed(d.Path)))
            MakeLocal(local.Path);

        var remote = directories
            .Where(d => d.Kind == TransferPathKind.Remote && !HasFailed(d.Path))
            .Select(d => d.Path)
            .ToHashSet(StringComparer.Ordinal);
        var options = new ParallelOptions { MaxDegreeOfParallelism = jobs, CancellationToken = cancel };

        // Request only the leaf directories, because their parents are created with them. If a leaf fails, request its
        // parent instead.
        var wanted = Leaves(remote);
        var made = new ConcurrentDictionary<string, bool>(StringComparer.Ordinal);
        while (wanted.Count > 0)
        {
            var above = new ConcurrentDictionary<string, bool>(StringComparer.Ordinal);
            await Parallel.ForEachAsync(wanted, options, async (path, token) =>
            {
                try
                {
                    await session.Client.MakeDirectoryAsync(path, parents: true, cancel: token);
                    for (var at = path; at.Length > 0 && made.TryAdd(at, true); at = ParentOf(at)) { }
                }
                catch (EosException failure) when (failure.Why != Errno.NoNetwork)
                {
                    _failed[path] = failure;
                    if (remote.Contains(ParentOf(path)))
                        above[ParentOf(path)] = true;
                }
            });
            wanted = [.. above.Keys.Where(path => !made.ContainsKey(path))];
        }
    }

    private async ValueTask MakePrivateAsync(PrivateDirectory directory, CancellationToken cancel)
    {
        var path = directory.To.Path;
        if (directory.To.Kind == TransferPathKind.Local)
        {
            MakeLocal(path, isPrivate: true);
            return;
        }
        try
        {
            await session.Client.MakeDirectoryAsync(RemotePath.Parent(path), parents: true, cancel: cancel);
            await session.Client.CopyDirectoryAsync(
                path,
                directory.Mode,
                directory.Gid,
                directory.IsModeInherited,
                cancel
            );
        }
        catch (EosException failure) when (failure.Why != Errno.NoNetwork)
        {
            if (failure.Why != Errno.Exists)
                _failed[path] = failure;
        }
    }

    private void MakeLocal(string path, bool isPrivate = false)
    {
        try
        {
            var isNew = !Directory.Exists(path);
            makeLocal(path);
            if (isPrivate && isNew && !OperatingSystem.IsWindows())
                File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            _failed[path] = Failure.FromLocal(path, problem);
        }
    }

    private static List<string> Leaves(HashSet<string> directories)
    {
        var above = directories.Select(ParentOf).ToHashSet(StringComparer.Ordinal);
        return [.. directories.Where(path => !above.Contains(path))];
    }

    private static string ParentOf(string path) => path[..Math.Max(0, path.LastIndexOf('/'))];
}
