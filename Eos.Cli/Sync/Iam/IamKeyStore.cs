using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>
/// Stores imported keys. The <c>Id</c> of a key's policy names the server from which it came, and has a short digest
/// of its secret there. A later run thus changes only its own keys, and does not undo a rotation.
/// </summary>
internal sealed class IamKeyStore(ImportContext context, string server, CancellationToken cancel)
{
    private readonly string _mark = $"imported-{DigestOf(server, 16)}-";
    private readonly Dictionary<string, AdminRecord> _listed = [];

    public async Task LoadAsync()
    {
        foreach (var record in (await AskAsync(["ls"], [])).Records)
            _listed[record["id"]!] = record;
    }

    /// <summary>Creates a key, or replaces the one that an earlier run has created.</summary>
    /// <exception cref="EosException">The instance cannot have this key.</exception>
    public async Task StoreAsync(IamKey key, KeyOwner owner, IamPolicy rights)
    {
        var policy = new JsonObject
        {
            ["Version"] = "2012-10-17",
            ["Id"] = MarkOf(key.Secret),
            ["Statement"] = new JsonArray([.. rights.ToJson()]),
        }.ToJsonString();
        var error = AccessKeyLimits.ValidateId(key.Id)
            ?? AccessKeyLimits.ValidateSecret(key.Secret, AccessKeyLimits.MinImportedSecretLength);
        if (error is not null)
            throw error.ToException();
        if (policy.Length > AccessKeyLimits.MaxPolicyLength)
            throw new EosException(Errno.Invalid, $"its policy exceeds {AccessKeyLimits.MaxPolicyLength} characters");

        var stored = await FindImportedAsync(key.Id);
        if (stored is null && _listed.ContainsKey(key.Id))
            throw new EosException(Errno.Exists, $"a key of {_listed[key.Id]["user"]} already has this id");

        var wanted = new ImportedKey(owner.Uid, key.Secret, policy, key.Expires);
        if (stored?.Uid == owner.Uid && stored.Secret != key.Secret && IdOf(stored.Policy) != MarkOf(stored.Secret))
        {
            wanted = wanted with { Secret = stored.Secret };
            context.Check.AddDifference(IamKinds.Secrets, IamKey.NameOf(key.Id), "keeps the secret that it got here");
        }

        if (stored == wanted)
            context.Check.AddEqual(IamKinds.Keys);
        else if (!context.Options.IsDryRun)
            await WriteAsync(key.Id, owner.Team, wanted, replaces: stored is not null);

        var change = stored is null ? SyncAction.Create : SyncAction.Replace;
        context.Report.Record(stored == wanted ? SyncAction.None : change, IamKey.NameOf(key.Id), 0);
    }

    /// <summary>Removes the keys that were imported from this server, apart from the given ones.</summary>
    public async Task RemoveOthersAsync(IEnumerable<string> kept)
    {
        foreach (var id in _listed.Keys.Except(kept))
        {
            if (await FindImportedAsync(id) is null)
                continue;
            if (!context.Options.IsDryRun)
                await AskAsync(["rm", id], []);
            context.Report.Warn($"{IamKey.NameOf(id)}: is no longer among the keys to import, so it is removed");
            context.Report.Record(SyncAction.Remove, IamKey.NameOf(id), 0);
        }
    }

    private static string DigestOf(string text, int digits) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..digits];

    private static string IdOf(string policy) =>
        policy.Length == 0 ? "" : $"{JsonNode.Parse(policy.TrimStart('\uFEFF'))!["Id"]}";

    /// <remarks>The digest is too short to reveal the secret.</remarks>
    private string MarkOf(string secret) => _mark + DigestOf(secret, 6);

    /// <summary>Returns a key if it was imported from this server, or else null.</summary>
    private async Task<ImportedKey?> FindImportedAsync(string id)
    {
        if (_listed.GetValueOrDefault(id)?["limits"] is not { Length: > 0 })
            return null;

        var record = (await AskAsync(["show", id], [])).Records[0];
        var policy = record["policy"] ?? "";
        return IdOf(policy).StartsWith(_mark, StringComparison.Ordinal)
            ? new(NumberOf("uid"), record["secret"]!, policy, NumberOf("expires"))
            : null;

        uint NumberOf(string field) => uint.Parse(record[field]!, CultureInfo.InvariantCulture);
    }

    private async Task WriteAsync(string id, string? team, ImportedKey key, bool replaces)
    {
        if (replaces)
        {
            await AskAsync(["rm", id], []);
            _listed.Remove(id);
        }

        await AskAsync(
            ["add-extended"],
            [
                team is null ? new("user", $"{key.Uid}") : new("team", team),
                new("id", id),
                new("secret", key.Secret),
                new("policy", key.Policy),
                new("expires", $"{key.Expires}"),
            ]
        );
    }

    private Task<Report> AskAsync(string[] arguments, KeyValuePair<string, string>[] options) =>
        context.Client.AdministerAsync("s3", "key", arguments, options, cancel);

    private sealed record ImportedKey(uint Uid, string Secret, string Policy, long Expires);
}
