using System.Collections.Concurrent;
using System.Collections.Immutable;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Checks whether the copy of a tree of CERN's EOS serves as its source does, in both directions.</summary>
internal sealed class TreeCheck(ImportContext context, EosCommands commands, CancellationToken cancel)
{
    private readonly CheckReport _report = context.Check;
    private readonly OwnerMap _owners = context.Options.Owners;
    private readonly EosProbe _probe = new(commands);
    private readonly EosTarget _target = new(context.Client, cancel);
    private readonly TreeAccessCheck _access = new(context, cancel);

    public async Task RunAsync(ImportPaths top)
    {
        _report.AddOutOfScope("members of groups", "EOS does not reveal them, so those of the new instance count");
        await _report.TryAsync(CheckReport.Entries, async () =>
        {
            var ancestors = context.Options.Widens ? [] : await EosSource.ListAncestorsAsync(commands, top.From);
            var rights = ancestors.Select(one => SourceRights.Of(one, _owners));
            await CheckDirectoryAsync(top, [.. rights], new(ancestors.ConvertAll(one => one.AsDirectory)));
        });
        await _report.TryAsync(CheckReport.Access, () => _access.CheckSharesAsync(top.To));
    }

    /// <param name="above">The rights in the directories above, of which the parent is the last.</param>
    /// <param name="ancestors">The directories above the top, or null for any other directory.</param>
    private async Task CheckDirectoryAsync(
        ImportPaths at,
        ImmutableList<SourceRights> above,
        SourceAncestors? ancestors = null
    )
    {
        var found = await _probe.FindAsync(at.From);
        if (await PairAsync(at, found) is not { IsDirectory: true } copy)
            return;

        var source = await _probe.WithAttributesAsync(at.From, found!);
        var rights = SourceRights.Of(source, _owners);
        var owner = ancestors?.OwnerOf(source.AsDirectory) ?? source.Owner;
        CompareProperties(at.To, source with { Owner = owner, Mode = rights.Mode }, copy);
        await _report.TryAsync(CheckReport.Access, () => _access.CheckDirectoryAsync(at.To, rights, copy, above));

        var folder = new Folder(at, found!.Path.TrimEnd('/'), source, copy, above.Add(rights));
        var seen = new NameSet();
        var count = await CheckNamesAsync(
            folder,
            (await commands.ListAsync(at.From)).ToAsyncEnumerable().Where(seen.Add)
        );
        count += await CheckNamesAsync(folder, _target.ListNamesAsync(at.To).Where(seen.Add));

        // The directory's own count shows whether its listing was complete. Eos itself does not list versions.
        if (count < found.Count && found.Count <= EosCommands.MaxJsonEntries)
            count += await CheckNamesAsync(
                folder,
                (await commands.DescribeFullyAsync(at.From)).Names.ToAsyncEnumerable().Where(seen.Add)
            );
        if (count < found.Count)
            _report.AddUnknown("unlisted entries", $"{at.From} has {found.Count} entries, but lists only {count}");

        foreach (var name in folder.Directories.Order(StringComparer.Ordinal))
            await _report.TryAsync(CheckReport.Entries, () => CheckDirectoryAsync(at.Child(name), folder.Rights));
    }

    /// <returns>The number of the names that the source has.</returns>
    private async Task<long> CheckNamesAsync(Folder folder, IAsyncEnumerable<string> names)
    {
        var count = 0L;
        await context.ForEachAsync(
            names,
            name => _report.TryAsync(CheckReport.Entries, () => CheckAsync(name)),
            cancel
        );
        return count;

        async Task CheckAsync(string name)
        {
            var (at, excludes) = (folder.At.Child(name), context.Options.Excludes);
            var isSkipped = EosNames.IsInternal(name) || excludes.Matches(at.Relative, isDirectory: false);
            var found = isSkipped ? null : await _probe.FindAsync(at.From);
            if (isSkipped || found is not null)
                Interlocked.Increment(ref count);
            if (found is { Entry.IsDirectory: true })
            {
                if (!excludes.Matches(at.Relative, isDirectory: true))
                    folder.Directories.Enqueue(name);
            }
            else if (!isSkipped && await PairAsync(at, found) is { } copy)
                await CheckFileAsync(at, found!, copy, folder);
        }
    }

    /// <summary>Returns the copy if both sides have an entry of one type, or else names the difference.</summary>
    private async Task<SyncEntry?> PairAsync(ImportPaths at, SourceEntry? found)
    {
        var copy = await _target.DescribeAsync(at.To);
        if (found is not null && copy is not null)
            return _report.Compare("types", at.To, found.Entry.Kind.Text(), copy.Kind.Text()) ? copy : null;

        if (found is not null)
            _report.AddDifference(CheckReport.Missing, at.To, "is missing in the copy");
        else if (
            copy is not null
            && (at.Relative.Length == 0 || !context.Options.Excludes.Matches(at.Relative, copy.IsDirectory))
        )
            _report.AddDifference(CheckReport.Surplus, at.To, "is not in the source");
        return null;
    }

    private async Task CheckFileAsync(ImportPaths at, SourceEntry found, SyncEntry copy, Folder folder)
    {
        if (copy.Kind == LocalKind.Link)
        {
            // Eos itself quotes a target that has white space.
            var target = found.Entry.Target == PlainText.Value(copy.Target) ? copy.Target : found.Entry.Target;
            _report.Compare("link targets", at.To, target, copy.Target);
            CompareOwners(at.To, found.Entry, copy);
            return;
        }

        await _report.TryAsync(CheckReport.Contents, () => CompareContentsAsync(at, copy));
        var source = await _probe.WithAttributesAsync(found.Address, found);

        // EOS shows a file without flags as readable and writable by its owner.
        var hasNoFlags = source.Mode == 0 && copy.Mode != 0;
        CompareProperties(at.To, hasNoFlags ? source with { Mode = Modes.OwnerReadWrite } : source, copy);
        await _report.TryAsync(CheckReport.Access, async () =>
        {
            var directory = await FindRightsAsync(found, folder);
            await _access.CheckFileAsync(at.To, source, directory, copy, (folder.Source, folder.Copy), folder.Rights);
        });
    }

    /// <summary>Returns the rights in a file's directory. For a hard link, that can be another one.</summary>
    private async Task<SourceRights> FindRightsAsync(SourceEntry file, Folder folder)
    {
        var path = RemotePath.Parent(file.Path);
        if (!file.Path.StartsWith('/') || path.TrimEnd('/') == folder.ReportedPath)
            return folder.Rights[^1];
        var home = await commands.DescribeBrieflyAsync(path);
        return SourceRights.Of(await _probe.WithAttributesAsync(path, home), _owners);
    }

    private async Task CompareContentsAsync(ImportPaths at, SyncEntry copy)
    {
        var size = await _probe.ReadSizeAsync(at.From);
        if (!_report.Compare(CheckReport.Sizes, at.To, size, copy.Size) || !context.Options.ComparesChecksums)
            return;

        var isEqual =
            size == 0
            || await context.Reader.AreEqualAsync(
                () => _probe.OpenAsync(at.From, size),
                async () => await EosStreams.OpenReadAsync(context.Client, at.To, cancel),
                cancel
            );
        if (isEqual)
            _report.AddEqual(CheckReport.Contents);
        else
            _report.AddDifference(CheckReport.Contents, at.To, "its contents differ from those of the source");
    }

    /// <summary>Compares only the owner's mode bits. The others count through the access that they give.</summary>
    private void CompareProperties(string path, SyncEntry source, SyncEntry copy)
    {
        CompareOwners(path, source, copy);
        _report.Compare(
            "modes",
            path,
            Modes.Format(source.Mode & Modes.OwnerBits),
            Modes.Format(copy.Mode & Modes.OwnerBits)
        );
        _report.Compare(CheckReport.Times, path, source.Modified, copy.Modified);
        foreach (var key in source.Attributes.Keys.Union(copy.Attributes.Keys).Where(AttributeKeys.IsPlain))
        {
            // Eos itself escapes control characters in a listing.
            if (
                source.Attributes.TryGetValue(key, out var listed)
                && copy.Attributes.TryGetValue(key, out var value)
                && (listed == value || listed == PlainText.OneLine(value))
            )
                _report.AddEqual(Omissions.Attributes);
            else
                _report.AddDifference(Omissions.Attributes, path, $"its attribute '{key}' differs from the source's");
        }
    }

    private void CompareOwners(string path, SyncEntry source, SyncEntry copy)
    {
        var uid = _owners.FindUser($"{source.Owner.Uid}") ?? context.DefaultOwner.Uid;
        var gid = _owners.FindGroup($"{source.Owner.Gid}") ?? context.DefaultOwner.Gid;
        _report.Compare(Omissions.Owners, path, $"{uid}:{gid}", $"{copy.Owner.Uid}:{copy.Owner.Gid}");
    }

    /// <param name="ReportedPath">The directory's path as the source spells it.</param>
    /// <param name="Rights">The rights in the directories from the top down to this one.</param>
    private sealed record Folder(
        ImportPaths At,
        string ReportedPath,
        SyncEntry Source,
        SyncEntry Copy,
        ImmutableList<SourceRights> Rights
    )
    {
        /// <summary>The subdirectories, which are checked after the files.</summary>
        public ConcurrentQueue<string> Directories { get; } = [];
    }
}
