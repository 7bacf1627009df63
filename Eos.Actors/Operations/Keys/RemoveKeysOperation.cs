using Eos.Identity;
using Eos.Kernel;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Removes the keys of a DeleteObjects request that need only an unlink.</summary>
internal sealed class RemoveKeysOperation(RemoveKeys request, VirtualIdentity who, OperationFacts facts)
    : KeyOperation(request, who, facts)
{
    /// <summary>The keys that no longer exist, for the audit log.</summary>
    public IReadOnlyList<string> Removed { get; private set; } = [];

    /// <summary>Checks whether the policy treats a key like the one that the request was authorized for.</summary>
    public Func<string, bool> CoversKey { private get; set; } = _ => true;

    protected override async Task<IFinal> RunInBucketAsync()
    {
        if (
            request.Keys.Length > RemoveKeys.MaxKeys
            || request.At is not { Key: "", Upload: "", UploadOf: "", Part: 0 }
        )
            return Refuse(Errno.Invalid, $"the request must name a bucket and at most {RemoveKeys.MaxKeys} keys");

        // A rate limit counts requests, so each key then needs one of its own.
        if (!Facts.Access.HasLimits)
        {
            var keys = request
                .Keys.Where(CoversKey)
                .Select(key => request.At with { Key = key })
                .Where(at => Validate(at) is null);
            Removed = await new KeyRemover(request.Head, Bucket, Who, Facts, Context).RemoveAsync(keys);
        }

        return new KeysRemoved(Op, [.. Removed]);
    }
}
