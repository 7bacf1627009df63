using System.Diagnostics;
using Eos.Api;
using Eos.Instance;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Chooses the fate of every entry that is removed or replaced, without side effects. Two safeguards need the state at
/// the commit, so the directory adds them: <see cref="KeyHistory"/> keeps a replaced S3 version, and
/// <see cref="PreservationRules"/> keeps the data that a snapshot may show.
/// </summary>
internal static class RemovalPlan
{
    private static readonly EntryFate DeleteMarker = new EntryFate.DeleteMarker();
    private static readonly EntryFate Recycle = new EntryFate.Recycle();
    private static readonly EntryFate Unlink = new EntryFate.Unlink();

    /// <summary>Returns the fate from the first rule that matches.</summary>
    public static EntryFate For(Removal removal, InstanceState instance, string instanceName)
    {
        return removal switch
        {
            Removal.OfFile { IsForced: true } => Unlink,
            Removal.OfFile file when IsObjectVersion(file) => DeleteMarker,
            Removal.OfFile { BackupOf: not null, MaxVersions: > 0 } file => new EntryFate.Version(file.MaxVersions),
            Removal.OfFile { IsTemporary: true } => Unlink,
            Removal.OfFile file => Bin(file.Path, file.Directory) ?? Unlink,

            Removal.OfEmptyDirectory { WantsBin: true } empty when HasBin(empty.Path, empty.Parent) => Recycle,
            Removal.OfEmptyDirectory => Unlink,

            Removal.OfTree { IsForced: true } or Removal.OfTree { KeepsHistory: true } => Unlink,
            Removal.OfTree { Parent: { } parent } top => Bin(top.Path, top.Directory)
                ?? Bin(top.Path, parent)
                ?? Unlink,
            Removal.OfTree below => Bin(below.Path, below.Directory) ?? Unlink,

            Removal.OfKey { Change.Version: not "" } => Unlink,
            Removal.OfKey { Latest: { Entry: FileEntry file } latest } key
                when IsReplacedByMarker(file.File, key.Change) && HasBin(key.Folder.Child(file.Name), latest.Self) =>
                Recycle,
            Removal.OfKey => DeleteMarker,

            Removal.ByRename { Overwrites: false } rename => Versioning(rename.Directory) ?? Unlink,
            Removal.ByRename rename => Versioning(rename.Directory) ?? Bin(rename.Path, rename.Directory) ?? Unlink,

            Removal.ByUpload { SyncedPath: { } path } synced => Versioning(synced.Directory, synced.MaxVersions)
                ?? Bin(path, synced.Directory)
                ?? Unlink,
            Removal.ByUpload upload => Versioning(upload.Directory, upload.MaxVersions) ?? Unlink,
            _ => throw new UnreachableException(),
        };

        // Returns null if the bin does not apply.
        EntryFate? Bin(EosPath path, DirectoryRecord directory) =>
            RecycleBin.Takes(RecycleBin.PolicyOf(instance), RecycleBin.Root(instanceName), path, directory) switch
            {
                (_, { } error) => new EntryFate.Rejected(error),
                (true, _) => Recycle,
                _ => null,
            };

        bool HasBin(EosPath path, DirectoryRecord directory) => Bin(path, directory) is EntryFate.Recycle;
    }

    /// <summary>Returns null if no versions are kept.</summary>
    private static EntryFate.Version? Versioning(DirectoryRecord directory, int? requested = null)
    {
        var max = requested ?? VersionRules.Wanted(directory.Attributes);
        return max > 0 ? new(max) : null;
    }

    private static bool IsObjectVersion(Removal.OfFile file) =>
        file is { Bucket: { } bucket, Entry: { } entry } && KeyHistory.IsKept(entry, bucket);

    /// <summary>While versioning is suspended, a delete marker takes the place of the null version.</summary>
    private static bool IsReplacedByMarker(FileRecord file, KeyChange change) =>
        change.Versioning == BucketVersioning.Suspended
        && file.IsNullVersion()
        && !file.IsDeleteMarker()
        && (change.Expects ?? file.Open) == file.Open;
}
