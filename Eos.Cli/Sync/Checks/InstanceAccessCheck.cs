using Eos.Api;
using Eos.Client;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>
/// Checks the copy of a bucket for the rules that S3 does not have: the state of its owner's account, and the ACLs and
/// shares of Eos.
/// </summary>
internal sealed class InstanceAccessCheck(ImportContext context, CancellationToken cancel)
{
    private readonly EosClient _client = context.Client;
    private readonly CheckReport _report = context.Check;
    private Report? _shares;

    public async Task CheckAsync(TargetBucket copy)
    {
        var real = (await EosTree.FindRealPathAsync(_client, $"{copy.Path}/", cancel)).TrimEnd('/');
        if (copy.User.Uid == 0)
            _report.AddOutOfScope(CheckReport.OwnerAccess, "a bucket without a line in --map belongs to root");
        else if (copy.Owner.Uid != 0)
            await CheckOwnerAsync(copy.Path, copy.Owner.Uid, real, ["enter", "list", "create"]);

        var holders = (await _client.AdministerAsync("permissions", "who", [real], cancel: cancel)).Records;
        foreach (var holder in holders.Where(one => one["reason"] is "acl" or "share" or "link"))
        {
            if (holder["access"] != "none")
                AddHolder(copy.Path, holder["reason"], holder);
        }

        _shares ??= await _client.AdministerAsync("share", "ls", [], [new("all", "")], cancel);
        foreach (var share in _shares.Records.Where(one => one["state"] == "active"))
        {
            if (share["path"] is { } path && path.StartsWith($"{real}/", StringComparison.Ordinal))
                AddHolder(path, "share", share);
        }
    }

    /// <summary>Checks that the owner of an imported key can use the instance at all.</summary>
    public Task CheckKeyOwnerAsync(string key, uint uid) => CheckOwnerAsync(key, uid, "/", ["enter"]);

    /// <param name="subject">The name of what the user owns.</param>
    private async Task CheckOwnerAsync(string subject, uint uid, string real, string[] actions)
    {
        var verdicts = await _client.AdministerAsync("permissions", "explain", [real], [new("user", $"{uid}")], cancel);

        // The source may have the same denial in its policy, so policies are compared separately.
        var denial = verdicts.Records.FirstOrDefault(one =>
            actions.Contains(one["action"]) && one["access"] == "deny" && one["rule"] != "bucket-policy"
        );
        if (denial is not null)
            _report.AddDifference(CheckReport.OwnerAccess, subject, $"its owner is locked out: {denial["reason"]}");
    }

    private void AddHolder(string path, string? reason, AdminRecord holder)
    {
        var who = $"{holder["kind"]} {holder["with"]}".Trim();
        _report.AddDifference(
            CheckReport.Access,
            path,
            $"only the copy gives {holder["access"]} access to {who}, by its {reason}"
        );
    }
}
