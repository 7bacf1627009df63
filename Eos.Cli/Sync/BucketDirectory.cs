using System.Collections.Immutable;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>
/// A sync target in a bucket of Eos. It stores and removes files as S3 requests do, so any key can be stored, and the
/// bucket's policy, versioning and object lock apply.
/// </summary>
/// <param name="prefix">The key prefix, which is empty or ends with a slash.</param>
/// <param name="folder">The directory that holds the keys with that prefix.</param>
/// <param name="self">The entry of that directory.</param>
internal sealed class BucketDirectory(
    EosTree tree,
    string bucketPath,
    SyncEntry bucket,
    string prefix,
    EosDirectory folder,
    SyncEntry self
) : ISyncDirectory
{
    public static readonly uint OwnerOnly = Modes.Parse("700");

    private static readonly uint ObjectMode = Modes.Parse("644"),
        TeamObjectMode = Modes.Parse("664");

    public Owner? Creator => tree.Creator;

    public bool HoldsKeys => true;

    /// <summary>Returns the mode of a new object. In a team's bucket, every member can replace it.</summary>
    public static uint ModeOfObject(bool isOfTeam) => isOfTeam ? TeamObjectMode : ObjectMode;

    /// <summary>Opens the directory of all buckets, or an existing directory below it.</summary>
    public static async Task<ISyncDirectory> OpenAsync(EosTree tree, string path, CancellationToken cancel)
    {
        ISyncDirectory directory = new EosDirectory(tree, tree.Buckets!);
        foreach (var name in path[tree.Buckets!.Length..].Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            var entry = await directory.DescribeAsync(name, cancel);
            directory = entry is { IsDirectory: true, Failure: null }
                ? directory.Open(entry)
                : throw entry?.Failure
                    ?? new EosException(Errno.NoEntry, $"{directory.PathOf(name)}: no such directory");
        }

        return directory;
    }

    /// <summary>Creates a bucket. It is private, unless a source without modes is to be readable by all.</summary>
    public static async Task CreateBucketAsync(EosTree tree, string path, SyncEntry wanted, CancellationToken cancel)
    {
        await tree.Client.MakeDirectoryAsync(
            path,
            mode: wanted.HasDefaultOwnership ? wanted.Mode : OwnerOnly,
            cancel: cancel
        );
        if (tree.Creator is null && wanted.Owner != default)
            await tree.Client.ChangeOwnerAsync(path, $"{wanted.Owner.Uid}", $"{wanted.Owner.Gid}", false, cancel);
    }

    public string PathOf(string name) => $"{bucketPath}/{prefix}{name}";

    public Task<List<SyncEntry>> ListAsync(CancellationToken cancel) => folder.ListAsync(cancel);

    /// <summary>Returns the folder, if there are both a folder and an object of that name.</summary>
    public Task<SyncEntry?> DescribeAsync(string name, CancellationToken cancel) =>
        folder.DescribeAsync(ObjectNames.FolderOf(name), cancel);

    public ISyncDirectory Open(SyncEntry directory) =>
        new BucketDirectory(
            tree,
            bucketPath,
            bucket,
            $"{prefix}{directory.Name}/",
            folder.OpenFolder(directory),
            directory
        );

    public Task<Stream> ReadAsync(SyncEntry file, CancellationToken cancel) => folder.ReadAsync(file, cancel);

    public Task<bool> IsReadableAsync(SyncEntry entry, CancellationToken cancel) =>
        folder.IsReadableAsync(entry, cancel);

    /// <summary>Leaves access to the bucket, except for an object that already has a private mode of its own.</summary>
    public SyncEntry Adapt(SyncEntry wanted, SyncEntry? existing)
    {
        if (wanted.Kind != LocalKind.File)
            return wanted.IsDirectory ? existing ?? wanted : wanted;
        if (existing is not { Kind: LocalKind.File, HasPosixRules: true } || !IsPrivate(existing) || !IsPrivate(wanted))
            wanted = wanted with
            {
                Owner =
                    bucket.IsOfTeam && Creator is null ? wanted.Owner with { Gid = bucket.Owner.Gid } : wanted.Owner,
                Mode = ModeOfObject(bucket.IsOfTeam) | (wanted.Mode & Modes.AllExecute),
                Attributes = wanted.Attributes.Remove(PosixAcl.AccessKey),
            };
        return folder.Adapt(wanted with { HardLinkId = null }, existing);
    }

    public string? FindWidening(SyncEntry entry)
    {
        if (entry.Kind is not (LocalKind.File or LocalKind.Directory) || !entry.GainsReadersBy(Modes.AllRead))
            return null;
        if (IsShared(bucket) || IsShared(self))
            return $"{PathOf("")} lets other users read its objects";
        return entry.Owner.Uid == 0 || bucket.Owner.Uid == 0 || entry.Owner.Uid == bucket.Owner.Uid
            ? null
            : $"the bucket {bucketPath} belongs to another user";

        static bool IsShared(SyncEntry directory) =>
            directory.HasOtherReaders || (directory.Mode & Modes.GroupAndOthersRead) != 0;
    }

    public async Task WriteAsync(SyncEntry file, Stream bytes, CancellationToken cancel)
    {
        var (at, versioning) = await LocateAsync(file.Name, cancel);
        var upload = new KeyUpload(tree.Client, at, versioning) { Folder = folder.PathOf("") };
        await StoreAsync(upload, folder.OptionsFor(file with { ObjectMetadata = NoOptions }), file, bytes, cancel);
    }

    /// <summary>Stores an object with its metadata. Its ETag is the MD5, unless the metadata has one.</summary>
    public static async Task StoreAsync(
        KeyUpload upload,
        PutOptions options,
        SyncEntry file,
        Stream bytes,
        CancellationToken cancel
    )
    {
        await using var summing = new ChecksummingStream(bytes, ChecksumType.Md5);
        string? tag = null;
        upload = upload with
        {
            Attributes = () =>
                NoOptions.Add(ObjectAttributes.ETag, tag ??= summing.Finish().Hex).SetItems(file.ObjectMetadata),
        };
        await upload.StoreAsync(summing, options, cancel);
    }

    public async Task CreateAsync(SyncEntry entry, CancellationToken cancel) =>
        await (
            entry.IsDirectory
                ? tree.Client.PrepareKeyAsync((await LocateAsync($"{entry.Name}/", cancel)).At, cached: null, cancel)
                : folder.CreateAsync(entry, cancel)
        );

    public Task LinkAsync(string name, string first, CancellationToken cancel) => folder.LinkAsync(name, first, cancel);

    public Task RenameAsync(string from, string to, CancellationToken cancel) => folder.RenameAsync(from, to, cancel);

    /// <summary>Looks an object up again, because its stored name changes when a folder of that name appears.</summary>
    public async Task SetAsync(SyncEntry wanted, SyncEntry existing, CancellationToken cancel)
    {
        if (existing.Kind == LocalKind.File)
        {
            var found = await tree.Client.FindKeyAsync((await LocateAsync(existing.Name, cancel)).At, "", cancel);
            existing = (found.File is null ? null : await folder.DescribeAsync(RemotePath.Name(found.Path), cancel))
                ?? throw new EosException(Errno.NoEntry, $"{PathOf(existing.Name)}: was removed during the sync");
        }

        await folder.SetAsync(wanted, existing, cancel);
    }

    public async Task RemoveAsync(SyncEntry entry, CancellationToken cancel)
    {
        var (at, versioning) = await LocateAsync(entry.Name, cancel);
        try
        {
            await (
                entry.Kind == LocalKind.File
                    ? tree.Client.ChangeKeyAsync(at, new KeyChange(KeyAction.Remove, versioning), cancel)
                    : folder.RemoveAsync(entry, cancel)
            );
        }
        catch (EosException gone)
            when (gone.Why is Errno.NoEntry or Errno.NotADirectory or Errno.Busy && entry.IsDirectory)
        {
            // A folder is removed together with its last key, and an object may then take its name. One that an
            // unfinished upload keeps is not visible over S3.
        }
    }

    public void Flush() => folder.Flush();

    public void Dispose() => folder.Dispose();

    private static bool IsPrivate(SyncEntry entry) =>
        entry.Kind is LocalKind.File or LocalKind.Directory && FileImport.NeedsOwnMode(entry.Mode, entry.Attributes);

    /// <summary>Reads the bucket for each change, so that versioning applies as soon as it is enabled.</summary>
    private async Task<(KeyAddress At, BucketVersioning Versioning)> LocateAsync(
        string name,
        CancellationToken cancel
    ) =>
        await tree.Client.InfoAsync($"{bucketPath}/", cancel) is DirectoryInformation { Directory: var record }
            ? (new(bucketPath, record.Id, prefix + name), ObjectAttributes.VersioningOf(record))
            : throw new EosException(Errno.NotADirectory, $"{bucketPath}: is not a directory");
}
