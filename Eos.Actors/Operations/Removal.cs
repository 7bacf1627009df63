using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// One way to remove or replace an entry, with all that <see cref="RemovalPlan"/> needs to know about it. Paths have
/// their symbolic links resolved.
/// </summary>
internal abstract record Removal
{
    /// <summary><c>rm</c>, which is also how the services, and S3 without versioning, remove a file.</summary>
    public sealed record OfFile(EosPath Path, DirectoryRecord Directory) : Removal
    {
        /// <summary>Whether root has asked to bypass the bin and versioning.</summary>
        public bool IsForced { get; init; }

        /// <summary>The rules of the versioned bucket that contains the file, or null.</summary>
        public BucketRules? Bucket { get; init; }

        /// <summary>The file, if it is known. It matters only in a versioned bucket.</summary>
        public FileEntry? Entry { get; init; }

        /// <summary>The number of versions that the directory keeps of each file.</summary>
        public int MaxVersions { get; init; }

        /// <summary>The file that an editor has just saved under this one's former name, or null.</summary>
        public EosPath? BackupOf { get; init; }

        /// <summary>Whether the file is a journal that the caller's database removes to end a transaction.</summary>
        public bool IsTemporary { get; init; }
    }

    /// <summary><c>rmdir</c>.</summary>
    /// <param name="WantsBin">Whether the client asks for a bin entry, as a mount does.</param>
    public sealed record OfEmptyDirectory(EosPath Path, DirectoryRecord Parent, bool WantsBin) : Removal;

    /// <summary><c>rm -r</c>, for its top directory and for each directory that the walk enters.</summary>
    /// <param name="IsForced">Whether root has asked to bypass the bin and versioning.</param>
    /// <param name="KeepsHistory">Whether the S3 versions in the tree must stay.</param>
    public sealed record OfTree(EosPath Path, DirectoryRecord Directory, bool IsForced, bool KeepsHistory) : Removal
    {
        /// <summary>The parent of the top directory, or null below it.</summary>
        public DirectoryRecord? Parent { get; init; }
    }

    /// <summary>An S3 delete in a bucket that has, or had, versioning.</summary>
    /// <param name="Latest">The lookup of the latest version. It matters only while versioning is suspended.</param>
    public sealed record OfKey(EosPath Folder, KeyChange Change, DirectoryProtocol.Found? Latest) : Removal;

    /// <summary>A rename to a name that a file has, or gets before the rename commits.</summary>
    /// <param name="Directory">The target directory, with its effective attributes.</param>
    public sealed record ByRename(EosPath Path, DirectoryRecord Directory, bool Overwrites) : Removal;

    /// <summary>An upload over an existing file, by any protocol.</summary>
    /// <param name="Directory">The directory, with its effective attributes.</param>
    /// <param name="MaxVersions">The number of versions that the client asks for, or null for the directory's.</param>
    public sealed record ByUpload(DirectoryRecord Directory, int? MaxVersions = null) : Removal
    {
        /// <summary>The file's path if a sync client overwrites it, or else null.</summary>
        public EosPath? SyncedPath { get; init; }

        /// <summary>
        /// Marks the upload as a sync client's. A file with hard links has no versions. It is recycled under the name
        /// that the client has used, but in its home, so that a restore does not give it more readers.
        /// </summary>
        public ByUpload BySyncClient(EosPath directory, ChangeTarget target) =>
            this with
            {
                SyncedPath = directory.Child((target.HardLink ?? target.Path).Name),
                MaxVersions = target.HardLink is null ? MaxVersions : 0,
            };
    }
}

/// <summary>What becomes of a removed or replaced entry.</summary>
internal abstract record EntryFate
{
    /// <summary>The key gets a delete marker, and its S3 versions stay.</summary>
    public sealed record DeleteMarker : EntryFate;

    /// <summary>The file becomes a version of the file that replaces it.</summary>
    public sealed record Version(int MaxVersions) : EntryFate;

    /// <summary>The entry moves to the recycle bin; a tree moves as a whole.</summary>
    public sealed record Recycle : EntryFate;

    /// <summary>The entry loses its name; a tree is removed entry by entry.</summary>
    public sealed record Unlink : EntryFate;

    /// <summary>The entry stays, because its directory names a bin that does not exist.</summary>
    public sealed record Rejected(Refusal Error) : EntryFate;
}
