using System.Text;
using System.Text.Json.Nodes;
using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>Collects the rights that imported keys have in a bucket of others, and stores them in its policy.</summary>
internal sealed class BucketGrants(ImportContext context, string name, string path, DirectoryRecord bucket)
{
    private readonly List<Grant> _grants = [];

    /// <summary>Returns the statements that the owner of a key needs. The bucket's owner needs none.</summary>
    public List<IamStatement> FindNeeded(IamKey key, KeyOwner owner) =>
        bucket.IsOwnedBy(owner.Uid, owner.Gids) ? [] : key.Rights.ForBucket(name);

    public void Add(IamKey key, KeyOwner owner, List<IamStatement> statements) =>
        _grants.AddRange(statements.Select(one => new Grant(key.Id, owner.Uid, one, one.ToJson().ToJsonString())));

    /// <summary>Replaces the statements of earlier runs.</summary>
    public async Task StoreAsync(CancellationToken cancel)
    {
        ReportSharedDenials();
        var policy = UserStatements.Replace(bucket, StatementsOf());
        if (Encoding.UTF8.GetByteCount(policy) > BucketPolicy.MaxBytes)
        {
            var ids = string.Join(", ", _grants.Select(one => one.Key).Distinct());
            context.Report.Drop(path, new(IamKinds.Rights, $"its policy has no room for the rights of the keys {ids}"));
            policy = UserStatements.Replace(bucket, []);
        }

        if (policy == UserStatements.Replace(bucket, UserStatements.Of(bucket)))
        {
            context.Check.AddEqual(IamKinds.Grants, _grants.DistinctBy(one => one.Uid).Count());
            return;
        }

        var (set, removed) =
            policy.Length > 0 ? (NoOptions.Add(BucketPolicy.Key, policy), "") : (NoOptions, BucketPolicy.Key);
        if (!context.Options.IsDryRun)
            await context.Client.AskAsync<Done>(
                head => new ChangeAttributes(head, path, set, removed, OnlyNew: false) { IsImport = true },
                cancel
            );
        context.Report.Record(SyncAction.Update, path, 0);
    }

    /// <summary>Owners with the same rights share a statement.</summary>
    private IEnumerable<JsonObject> StatementsOf()
    {
        var groups = _grants.GroupBy(one => one.Json).OrderBy(group => group.Key, StringComparer.Ordinal);
        foreach (var (index, group) in groups.Index())
        {
            var statement = group.First().Statement.ToJson();
            var uids = group.Select(one => one.Uid).Distinct().Order().Select(uid => $"{uid}");
            statement.Insert(0, "Sid", $"{UserStatements.SidPrefix}{index + 1}");
            statement.Insert(1, "Principal", new JsonObject { ["AWS"] = IamStatement.ArrayOf(uids) });
            yield return statement;
        }
    }

    /// <summary>A bucket's policy cannot tell the keys of one owner apart, so a Deny of one applies to all.</summary>
    private void ReportSharedDenials()
    {
        var affected =
            from denial in _grants
            where !denial.Statement.Allows
            join allow in _grants on denial.Uid equals allow.Uid
            where allow.Statement.Allows && allow.Statement.Overlaps(denial.Statement)
            where !_grants.Exists(own => own.Key == allow.Key && own.Json == denial.Json)
            select (allow.Key, Other: denial.Key);
        foreach (var (key, other) in affected.Distinct())
            context.Report.Drop(
                IamKey.NameOf(key),
                new(IamKinds.Rights, $"loses in '{name}' what is denied to the key {other}, which has the same owner")
            );
    }

    private sealed record Grant(string Key, uint Uid, IamStatement Statement, string Json);
}
