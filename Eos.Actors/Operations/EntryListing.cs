using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Builds the entries that <c>ls</c> and <c>stat</c> return for files and directories.</summary>
internal static class EntryListing
{
    /// <summary>Limits the size of responses. A file with a longer access path is not opened under leases.</summary>
    private const int MaxAccessPath = 64;

    /// <summary>Adds the directories that a mount must lease to cache a file with links in several of them.</summary>
    /// <param name="walked">The directories on the paths to the link and the home, if access was checked.</param>
    public static Entry WithHome(this Entry entry, DirectoryId home, IReadOnlyCollection<DirectoryId> walked) =>
        entry.IsSpread ? entry.WithAccessPath(home, walked) with { Home = home.Value } : entry;

    /// <summary>Adds the directories that a request has walked to reach <paramref name="last"/>.</summary>
    public static Entry WithAccessPath(this Entry entry, DirectoryId last, IReadOnlyCollection<DirectoryId> walked) =>
        entry with
        {
            AccessPath =
                walked.Count <= MaxAccessPath && walked.Contains(last) ? [.. walked.Select(id => id.Value)] : [],
        };

    public static ChangeReport ToReport(TurnReport report) =>
        report.Change with
        {
            Entries =
            [
                .. report.Entries.Select(entry =>
                    entry is ChildEntry created
                        ? ToEntry(entry.Name, created.Seed, 0)
                        : ToEntry(entry.Name, ((FileEntry)entry).File)
                ),
            ],
        };

    public static Entry ToEntry(string name, FileRecord file) =>
        new(
            name,
            file.IsLink ? EntryKind.Link : EntryKind.File,
            file.Id.Value,
            new EntryAttributes(file.Mode, file.Owner, file.Times, !file.Attributes.Remove(FormerName.Key).IsEmpty),
            file.Content.Size,
            (uint)file.Content.Locations.Length,
            file.Content.Checksum
        )
        {
            Target = file.Link,
            IsOnTape = file.IsOnTape(),
            IsReport = file.IsReport(),
            Origin = file.Origin,
            SnapshotEpoch = file.InSnapshot?.Epoch ?? 0,
            OtherLinks = (ulong)Math.Max(0, (file.InSnapshot?.Links ?? SharedNames.CountIn(file)) - 1),
            IsSpread = SharedNames.HasRemoteLinks(file),
            IsDelegated = file.Opened?.Delegation is not null,
            Accessed = file.Accessed,
            Holes = file.Holes,
            Special = file.Special,
            SetIds = file.SetIds,
            IsModeInherited = file.Attributes.ContainsKey(PrivateEntries.InheritedKey),
            HasPrivateAcl = PrivateEntries.IsHiddenByMask(file.Mode, file.Attributes),
            Layout = file.Content.Layout is { IsCoded: true } coded ? coded : default,
        };

    public static Entry ToEntry(string name, DirectoryRecord directory, ulong bytes) =>
        new(
            name,
            EntryKind.Directory,
            directory.Id.Value,
            new EntryAttributes(directory.Mode, directory.Owner, directory.Times, !directory.Attributes.IsEmpty),
            bytes,
            1,
            Checksum.None
        )
        {
            SetIds = directory.SetIds,
            SnapshotEpoch = directory.InSnapshot?.Epoch ?? 0,
            IsOfTeam = TeamDirectory.Is(directory),
            IsModeInherited = directory.Attributes.ContainsKey(PrivateEntries.InheritedKey),
            HasPrivateAcl = PrivateEntries.IsHiddenByMask(directory.Mode, directory.Attributes),
            Accessed = directory.Accessed,
        };
}
