using Eos.Api;
using Eos.Host.Callers;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Handles the console's routes for S3 buckets.</summary>
internal static class ConsoleBuckets
{
    /// <summary>Lists the buckets that the caller may enter.</summary>
    public static async Task ListAsync(ConsoleCall call)
    {
        var (top, users) = (BucketRootOf(call), await call.Dependencies.Names.ReadAsync());
        var records = new List<object>();
        var allowsAnonymous = await ServesPublicBucketsAsync(call);
        if (await FindAsync(call, top) is not null)
        {
            await foreach (
                var entry in call
                    .Client.ListAsync(top, cancel: call.Cancel)
                    .Where(entry => BucketNames.IsValid(entry.Name))
            )
            {
                if (await FindAsync(call, $"{top}/{entry.Name}/") is not { Directory: var bucket } found)
                    continue;
                records.Add(
                    new
                    {
                        entry.Name,
                        Path = $"{top}/{entry.Name}",
                        Owner = bucket.IsOfTeam() ? users.Group(bucket.Owner.Gid) : users.User(bucket.Owner.Uid),
                        Team = bucket.IsOfTeam(),
                        found.Tree.Files,
                        found.Tree.Bytes,
                        Versioning = ObjectAttributes.VersioningOf(bucket).ToString().ToLowerInvariant(),
                        Access = BucketPolicies.IsPublic(bucket) ? "public"
                        : BucketPolicy.Of(bucket) is null ? "private"
                        : "by policy",
                        Anonymous = allowsAnonymous && PublicBuckets.AdmitsAnonymous(bucket),
                    }
                );
            }
        }
        await call.SendRecordsAsync(records);
    }

    public static async Task AddAsync(ConsoleCall call)
    {
        var name = call["name"];
        if (call["team"] != "")
        {
            var team = NoOptions.Add("team", call["team"]);
            var report = await call.Client.AdministerAsync("s3", "bucket", ["add", name], team, call.Cancel);
            await call.SendMessageAsync(string.Join('\n', report.Lines));
            return;
        }

        if (!BucketNames.IsValid(name))
            throw new EosException(Errno.Invalid, BucketNames.Rule);
        if (await NamespaceCall.UidAsync(call.Client, call.Cancel) == Identity.VirtualIdentity.NobodyId)
            throw new EosException(Errno.NotPermitted, "log in to create a bucket");
        var root = CallerResolver.RootClient(call.Dependencies.Node(), ConsoleLogins.App);
        if (!await Buckets.TryMakeAsync(root, call.Client, $"{BucketRootOf(call)}/{name}", call.Cancel))
            throw new EosException(Errno.Exists, $"the name {name} is taken");
        await call.SendMessageAsync($"success: created the bucket {name}");
    }

    public static async Task RemoveAsync(ConsoleCall call)
    {
        var root = CallerResolver.RootClient(call.Dependencies.Node(), ConsoleLogins.App);
        var bucket = await Bucket.FindAsync(root, BucketRootOf(call), call["name"], call.Cancel)
            ?? throw new EosException(Errno.NoEntry, "there is no such bucket");
        await call.Client.AskAsync<Done>(head => new KeyProtocol.CheckOwner(head, bucket.At("")), call.Cancel);
        switch (await Buckets.TryRemoveAsync(bucket, call.Client, root, call.Cancel))
        {
            case BucketRemoval.NotEmpty:
                throw new EosException(Errno.NotEmpty, $"{Buckets.NotEmpty}; delete them first");
            case BucketRemoval.IsLink:
                throw new EosException(Errno.Invalid, $"the bucket is the link {bucket.Path}; delete that under Files");
        }

        await call.SendMessageAsync($"success: deleted the bucket {bucket.Name}");
    }

    private static async Task<bool> ServesPublicBucketsAsync(ConsoleCall call)
    {
        var root = CallerResolver.RootClient(call.Dependencies.Node(), ConsoleLogins.App);
        var status = (await root.AdministerAsync("s3", "public", ["status"], cancel: call.Cancel)).Records[0];
        return status["public"] == "on" || status["anonymous"] == "on";
    }

    private static string BucketRootOf(ConsoleCall call) =>
        call.Dependencies.Settings.S3?.Buckets
        ?? throw new EosException(Errno.NotSupported, "this node does not serve S3");

    /// <summary>Returns null if the path is not a directory or the caller may not enter it.</summary>
    private static async Task<DirectoryInformation?> FindAsync(ConsoleCall call, string path)
    {
        try
        {
            await call.Client.AskAsync<Status>(
                head => new MountProtocol.Look(head, path, MountProtocol.Rights.Enter),
                call.Cancel
            );
            return await call.Client.InfoAsync(path, call.Cancel) as DirectoryInformation;
        }
        catch (EosException closed)
            when (closed.Why is Errno.NoEntry or Errno.NotADirectory or Errno.AccessDenied
                && !ConsoleLogins.RequiresNewLogin(closed)
            )
        {
            return null;
        }
    }
}
