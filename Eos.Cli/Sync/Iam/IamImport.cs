using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>
/// Imports the users and service accounts of MinIO as keys of the mapped users and teams. A key's policy limits it to
/// the rights that it had, and the policies of others' buckets give these rights to its owner.
/// </summary>
/// <param name="top">The path of the directory that holds the buckets.</param>
internal sealed class IamImport(ImportContext context, S3Bucket source, string top, CancellationToken cancel)
{
    private readonly KeyOwners _owners = new(context, cancel);
    private readonly IamKeyStore _keys = new(context, source.Client.Config.ServiceURL, cancel);

    /// <summary>The buckets that were imported from this server. Only their policies are changed.</summary>
    private readonly Dictionary<string, BucketGrants> _buckets = [];

    /// <summary>The uid of each key that has arrived.</summary>
    private readonly Dictionary<string, uint> _imported = [];

    /// <param name="buckets">The names of the source's buckets.</param>
    public async Task RunAsync(IamExport export, IEnumerable<string> buckets)
    {
        foreach (var name in buckets)
        {
            if (await FindCopyAsync($"{top}/{name}") is { } copy && BucketImport.IsFrom(source, copy))
                _buckets[name] = new(context, name, $"{top}/{name}", copy);
        }

        await _keys.LoadAsync();
        var signer = (await source.Client.Identity.GetCredentialsAsync())?.AccessKey ?? "";
        foreach (var key in new IamKeyReader(export, signer, SystemClock.Instance.Now, Drop).Read())
        {
            try
            {
                await ImportAsync(key);
            }
            catch (EosException refusal) when (IsAboutKey(refusal))
            {
                Drop(key.Id, new(IamKinds.Keys, $"left out: {refusal.Message}"));
            }
        }

        await _keys.RemoveOthersAsync(_imported.Keys);
        foreach (var bucket in _buckets.Values)
            await context.TryAsync(() => bucket.StoreAsync(cancel));
    }

    /// <summary>Any other failure ends the import, so that it does not remove a key that it cannot read.</summary>
    private static bool IsAboutKey(EosException refusal) =>
        refusal.Why
            is Errno.Invalid
                or Errno.NotSupported
                or Errno.NoEntry
                or Errno.Exists
                or Errno.NotPermitted
                or Errno.AccessDenied
                or Errno.QuotaExceeded;

    /// <summary>Anybody can create a link to another's bucket, so only those count that S3 serves.</summary>
    private async Task<DirectoryRecord?> FindCopyAsync(string path)
    {
        if (await context.FindAsync($"{path}/", cancel) is not DirectoryInformation { Directory: var copy })
            return null;
        if (await context.FindAsync(path, cancel) is not FileInformation { File: var link })
            return copy;
        var real = await EosTree.FindRealPathAsync(context.Client, $"{path}/", cancel);
        return BucketLinks.IsServed(link.Owner, link.Link, copy.Owner, real) ? copy : null;
    }

    private async Task ImportAsync(IamKey key)
    {
        var owner = await _owners.FindAsync(key);

        // The grants for a user include the rights of the user's service accounts.
        var isCovered = key.Parent is { } parent && _imported.TryGetValue(parent, out var uid) && uid == owner.Uid;
        var grants = _buckets.Values.Select(one => (one, isCovered ? [] : one.FindNeeded(key, owner))).ToList();

        // A pattern of MinIO did not cover the buckets that the owner already has here.
        await _keys.StoreAsync(key, owner, key.Rights.Close([.. owner.Buckets.Except(_buckets.Keys)]));
        _imported[key.Id] = owner.Uid;
        foreach (var (bucket, statements) in grants)
            bucket.Add(key, owner, statements);
        foreach (var loss in key.Losses)
            Drop(key.Id, loss);
        if (context.Options.Checks && owner.Team is null)
            await new InstanceAccessCheck(context, cancel).CheckKeyOwnerAsync(IamKey.NameOf(key.Id), owner.Uid);
    }

    private void Drop(string id, Omission omission) => context.Report.Drop(IamKey.NameOf(id), omission);
}
