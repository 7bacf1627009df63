using System.Text;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>The base class of operations that resolve an S3 key to its directory.</summary>
internal abstract class KeyOperation(IKeyRequest request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    /// <summary>The max number of attempts to create directories that are concurrently pruned as empty.</summary>
    private const int MaxTries = 16;

    /// <inheritdoc cref="KeyAddress.Name"/>
    protected string Name { get; } = request.At.Name;

    /// <summary>The bucket's path, with symbolic links resolved. Set before <see cref="RunInBucketAsync"/>.</summary>
    protected EosPath Bucket { get; private set; } = EosPath.Root;

    /// <summary>The path of the key's directory or of the upload's parts directory, which may not exist.</summary>
    protected EosPath Folder { get; private set; } = EosPath.Root;

    protected BucketUploads Uploads => new(request.Head, request.At.BucketId, Bucket, Who, Facts, Context);

    /// <inheritdoc cref="Folder"/>
    public static EosPath FolderOf(EosPath bucket, KeyAddress at) =>
        at.HasPartsFolder
            ? bucket.Child(at.PartsName)
            : at.Key.Split('/')[..^1].Aggregate(bucket, (above, name) => above.Child(ObjectNames.FolderOf(name)));

    protected static Refusal? Validate(KeyAddress at)
    {
        if (Encoding.UTF8.GetByteCount(at.Key) > ObjectNames.MaxKeyLength)
            return new(Errno.NameTooLong, $"a key may be at most {ObjectNames.MaxKeyLength} bytes long");
        return at.Key.Contains('\0') || !at.Upload.All(char.IsAsciiLetterOrDigit)
            ? new(Errno.Invalid, "a key must not contain NUL, and an upload id must contain only letters and digits")
            : null;
    }

    protected sealed override async Task<IFinal> RunAsync()
    {
        var at = request.At;
        if (Validate(at) is { } invalid)
            return Refuse(invalid);
        if (at is { HasPartsFolder: false } and ({ Upload.Length: > 0 } or { Part: not 0 }) && !request.IsForUpload)
            return Refuse(Errno.Invalid, "this request can't address a multipart upload");
        var (path, refused) = await ParseAsync(at.Bucket);
        if (refused is not null)
            return refused;
        var (bucket, end) = await ResolveDirectoryIdAsync(path);
        if (end is null && bucket.Directory != at.BucketId)
        {
            InvalidateCachedPath(bucket.Path, bucket.Path.Names.Length);
            (bucket, end) = await ResolveDirectoryIdAsync(path);
        }

        if (end is not null)
            return end;
        if (bucket.Directory != at.BucketId)
            return Refuse(Errno.Stale, $"{path}: the path now refers to a different directory");
        Bucket = bucket.Path;
        Folder = FolderOf(Bucket, at);
        return await RunInBucketAsync();
    }

    protected abstract Task<IFinal> RunInBucketAsync();

    /// <summary>Checks whether listings leave out unreadable folders, as they do in a team's bucket.</summary>
    protected async Task<bool> HidesClosedFoldersAsync() =>
        await GetCachedDirectoryAsync(Bucket) is ({ } bucket, null)
        && (bucket.Record.IsOfTeam() || TeamDirectory.Is(bucket.Record));

    /// <summary>Sends a message to a directory that must be reachable without following symbolic links.</summary>
    /// <returns>The reply, or null if there is no such directory.</returns>
    protected async Task<Result<DirectoryProtocol.IReply?>> AskFolderAsync(
        EosPath folder,
        Func<DirectoryId, IForDirectory> message
    )
    {
        var (place, end) = await ResolveDirectoryIdAsync(folder);
        DirectoryProtocol.IReply? reply = null;
        if (end is null && place.Links == 0)
            ((_, reply), end) = await AskAtAsync(folder, message);
        if (end is not (null or Refused { Why: Errno.NoEntry or Errno.NotADirectory or Errno.Loop }))
            return new(end);
        return new(reply is DirectoryProtocol.Gone or DirectoryProtocol.Unborn ? null : reply, null);
    }

    /// <returns>The lookup result, or null if the key's directory does not exist.</returns>
    protected async Task<Result<DirectoryProtocol.Found?>> LookUpAsync(string version, OpId? earlier = null)
    {
        var (reply, end) = await AskFolderAsync(Folder, at => new KeyCommands.LookupKey(
            at,
            Facts.NewOp(),
            Name,
            version
        )
        {
            Earlier = earlier,
        });
        return new(reply as DirectoryProtocol.Found, end);
    }

    /// <summary>
    /// Resolves a key's entry to its file. A hard link is always a null version, even if its target was versioned.
    /// </summary>
    /// <returns>The file, or null if the link was removed.</returns>
    protected async Task<FileRecord?> FileOfAsync(DirectoryId directory, FileRecord file) =>
        !file.IsHardLink ? file
        : await Shared.FindAsync(directory, file.Link) is { File.File: var shared }
            ? shared with
            {
                Attributes = shared.Attributes.Remove(ObjectAttributes.Versioned),
            }
        : null;

    /// <summary>Creates <see cref="Folder"/> and any missing parents.</summary>
    /// <param name="isMissing">Whether a lookup has just shown that the directory does not exist.</param>
    /// <returns>An error response, or null if the directory now exists.</returns>
    protected async Task<IFinal?> MakeFoldersAsync(bool isMissing = false)
    {
        var mayCreate = isMissing && Folder.Names.Length > Bucket.Names.Length;
        if (mayCreate && await GetCachedDirectoryAsync(Folder.Parent) is ({ Links: 0 } parent, null))
        {
            var (exists, failure) = await CreateFolderAsync(parent.Directory, Folder);
            if (exists || failure is not null)
                return failure;
        }

        var (depth, max) = (Folder.Names.Length, MaxTries * Folder.Names.Length);
        for (var steps = 0; depth <= Folder.Names.Length; steps++)
        {
            if (depth == Bucket.Names.Length)
                return steps == 0 ? null : Refuse(Errno.NoEntry, $"{Bucket}: no such directory");
            if (steps == max)
                return Refuse(Errno.TryAgain, $"{Folder}: the directory keeps being removed concurrently");
            var (hasParent, end) = await MakeFolderAsync(Folder.Above(depth));
            if (end is not null)
                return end;
            depth += hasParent ? 1 : -1;
        }

        return null;
    }

    /// <returns>False if the parent directory is missing.</returns>
    private async Task<Result<bool>> MakeFolderAsync(EosPath path)
    {
        var (reply, end) = await AskFolderAsync(path.Parent, parent => Lookup(parent, path.Name));
        if (reply is not DirectoryProtocol.Found found)
            return new(false, end);
        if (found.Entry is ChildEntry there)
        {
            Learn(found.Directory, there);
            return true;
        }

        if (found.Entry is FileEntry file && (file.File.IsLink || !ObjectNames.IsPlain(path.Name)))
            return Refuse(Errno.Exists, $"{path}: a file exists where a directory is needed");
        return await CreateFolderAsync(found.Directory, path);
    }

    /// <returns>False if the parent directory is missing.</returns>
    private async Task<Result<bool>> CreateFolderAsync(DirectoryId parent, EosPath path)
    {
        if (Authorize(EntryAction.CreateDirectory, path) is { } denied)
            return Refuse(denied, path);
        if (request.At.UploadOf.Length > 0 && ReservedNames.CheckMakeDirectory(path) is { } reserved)
            return Refuse(reserved);

        var child = new DirectoryId(await Context.NextNumberAsync(IdProtocol.Counter.Directory));
        var note = request.At.HasPartsFolder ? Uri.EscapeDataString(request.At.Key) : "";
        var isAwaited = parent != DirectoryId.Root; // The root is never due.
        var reply = await ChangeWithOwnIdAsync(call => new KeyCommands.MakeFolder(parent, call, path.Name, child, note)
        {
            IsAwaited = isAwaited,
        });
        if (reply is DirectoryProtocol.ChildMade made)
        {
            Learn(made.Directory, new ChildEntry(path.Name, made.Seed));
            reply = await ChangeWithOwnIdAsync(call => new DirectoryProtocol.Begin(made.Seed.Id, call, made.Seed)
            {
                MayDefer = true,
                IsAwaited = isAwaited,
            });
            if (reply is DirectoryProtocol.Done { Epoch: > 0 } begun)
                Facts.Cache.Remember(made.Seed, Facts.Now, begun.Epoch);
            return true;
        }

        if (reply is not DirectoryProtocol.Refused refused)
            return false;
        var isMade = await AskAsync(Lookup(parent, path.Name)) is DirectoryProtocol.Found { Entry: ChildEntry };
        return isMade ? true : Refuse(refused, path); // Another client may have created it first.
    }
}

internal sealed class FindKeyOperation(FindKey request, VirtualIdentity who, OperationFacts facts)
    : KeyOperation(request, who, facts)
{
    /// <summary>Whether only the object's grants and tags are needed, so that no delegation is recalled.</summary>
    public bool IsForGrant { get; init; }

    protected override async Task<IFinal> RunInBucketAsync()
    {
        var isInFolder = Folder.Names.Length > Bucket.Names.Length;
        var bucketLookup =
            request.WantsBucket && isInFolder ? Context.AskDirectoryAsync(Lookup(request.At.BucketId, "")) : null;
        var (found, end) = await LookUpAsync(request.Version);
        var top = bucketLookup is null ? found : await bucketLookup as DirectoryProtocol.Found;
        if (end is not null)
            return end;
        if (found is not null && await CheckReadAsync(EntryAction.Inspect, Folder.Child(Name), found) is { } denied)
            return Refuse(denied, Folder.Child(Name));

        var bucket = request.WantsBucket ? await ReadBucketAsync(top?.Self) : null;
        if (found?.Entry is not FileEntry entry)
            return new KeyFound(Op, "", null) { Bucket = bucket };

        var path = $"{Folder.Child(entry.Name)}";
        var home = found;
        if (entry.File.IsHardLink)
        {
            var linked = await LookUpInParentAsync(Folder.Child(entry.Name), follow: true);
            if (linked.End is Refused { Why: not Errno.NoEntry } closed)
                return closed;
            if (await FileOfAsync(found.Directory, entry.File) is not { } file)
                return new Unknown(Op, $"{path}: changed concurrently");
            (entry, home) = (entry with { File = file }, linked.End is null ? linked.Value.Found : found);
        }

        // Clients read and copy as many bytes as the response says.
        if (
            !IsForGrant
            && home.Entry is FileEntry stored
            && FileHolder.Recall(Op, home.Directory, stored, Facts, Context) is { } recalled
        )
            return recalled;

        var open = new OpenRead(request.Head, path) { TakesBytes = request.TakesBytes, IsRelayed = true };
        var opened =
            request.Opens && entry.File.Content.Size > 0
                ? await new OpenReadOperation(open, Who, Facts)
                {
                    Known = found.Entry is FileEntry { File.IsLink: false } ? (Folder.Child(entry.Name), found) : null,
                }.RunAsync(Context)
                : null;
        return new KeyFound(Op, path, entry.File) { Bucket = bucket, Opened = opened as Redirect };
    }

    private async Task<DirectoryRecord?> ReadBucketAsync(DirectoryRecord? folder) =>
        folder?.Id == request.At.BucketId
            ? folder
            : (await AskAsync(Lookup(request.At.BucketId, "")) as DirectoryProtocol.Found)?.Self;
}

internal sealed class PrepareKeyOperation(PrepareKey request, VirtualIdentity who, OperationFacts facts)
    : KeyOperation(request, who, facts)
{
    /// <summary>Whether a lookup has just shown that the key's directory does not exist.</summary>
    public bool IsFolderMissing { get; init; }

    protected override async Task<IFinal> RunInBucketAsync()
    {
        if ((EosPath.CheckName(ObjectNames.FileOf(Name)) ?? EosPath.Parse($"{Folder}").Refusal) is { } bad)
            return Refuse(bad);
        if (request.Bucket is { } cached && !await IsCurrentAsync(cached))
            return Refuse(CachedBucket.StaleError);
        if (request.Begins is { } upload)
            return await new BeginUploadOperation(upload, request, Who, Facts).RunAsync(Context);
        return await MakeFoldersAsync(IsFolderMissing) ?? new KeyFound(Op, $"{Folder}", null);
    }

    private async Task<bool> IsCurrentAsync(CachedBucket cached) =>
        CachedBucketCheck.Matches(cached, await AskAsync(Lookup(request.At.BucketId, "")));
}

internal sealed class CheckOwnerOperation(CheckOwner request, VirtualIdentity who, OperationFacts facts)
    : KeyOperation(request, who, facts)
{
    protected override async Task<IFinal> RunInBucketAsync() =>
        await AskAsync(Lookup(request.At.BucketId, "")) is DirectoryProtocol.Found found
        && Authorize(EntryAction.Own, Bucket, found.Self) is null
            ? new Done(Op)
            : Refuse(Errno.AccessDenied, "only the bucket's owner may perform this operation");
}
