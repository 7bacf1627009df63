using Eos.Api;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>
/// Maps the Eos user whose login the mount uses to the local Unix account that mounted it. The kernel and programs such
/// as git compare file owners with the ids of the process.
/// </summary>
internal sealed record LocalIds(Owner Stored, Owner Local)
{
    public static readonly LocalIds Unmapped = new(default, default);

    /// <summary>Reads the mapping. Ids are mapped only for a single-user mount that uses <c>eos login</c>.</summary>
    public static async Task<LocalIds> ReadAsync(Client.EosClient client, bool allowsOthers)
    {
        if (allowsOthers || !LoginText.IsLogin(client.Claim.Token))
            return Unmapped;
        var who = (
            await client.AskAsync<Report>(head => new Administer(head, "whoami", "", [], NoOptions), default)
        ).Records[0];
        return new(new(IdOf("uid"), IdOf("gid")), new(Libc.Uid, Libc.Gid));

        uint IdOf(string key) => uint.Parse(who[key]!, System.Globalization.CultureInfo.InvariantCulture);
    }

    public uint? StoredUid(uint? uid) => uid == Local.Uid ? Stored.Uid : uid;

    public uint? StoredGid(uint? gid) => gid == Local.Gid ? Stored.Gid : gid;

    public Entry ToLocal(Entry entry)
    {
        var (uid, gid) = entry.Attributes.Owner;
        var shown = new Owner(uid == Stored.Uid ? Local.Uid : uid, gid == Stored.Gid ? Local.Gid : gid);
        return shown == entry.Attributes.Owner
            ? entry
            : entry with
            {
                Attributes = entry.Attributes with { Owner = shown },
            };
    }
}
