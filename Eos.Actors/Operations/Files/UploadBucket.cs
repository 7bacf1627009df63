using Eos.Api;
using Eos.Identity;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Operations.DirectoryClient;

namespace Eos.Operations;

/// <summary>The steps of an upload that an S3 endpoint has sent without looking up its bucket and folder.</summary>
internal sealed class UploadBucket(
    OpenWrite request,
    VirtualIdentity who,
    OperationFacts facts,
    IOperationContext context
)
{
    private readonly CachedBucket? _bucket = request.Publication.Bucket;

    /// <summary>Whether this request has created the upload's folder, after verifying the bucket.</summary>
    private bool _hasMadeFolders;

    public bool MayMakeFolders =>
        _bucket is not null && request.Publication.Key.Length > 0 && who.Scopes is null && !_hasMadeFolders;

    /// <summary>Creates the key's folder, which a lookup has just missed. Returns the failure, if any.</summary>
    public async Task<IFinal?> MakeFoldersAsync()
    {
        var at = new KeyAddress(_bucket!.Path, _bucket.Id, request.Publication.Key);
        var prepare = new KeyProtocol.PrepareKey(request.Head, at) { Bucket = _bucket };
        var answer = await new PrepareKeyOperation(prepare, who, facts) { IsFolderMissing = true }.RunAsync(context);
        _hasMadeFolders = answer is KeyProtocol.KeyFound;
        return _hasMadeFolders ? null : answer;
    }

    /// <inheritdoc cref="CachedBucketCheck.IsCurrentAsync"/>
    public async Task<bool> IsCurrentAsync(KnownPlace directory, bool isInline) =>
        _bucket is null
        || (_hasMadeFolders && directory.Links == 0)
        || await new CachedBucketCheck(request.Head, facts, context).IsCurrentAsync(_bucket, directory, isInline);
}
