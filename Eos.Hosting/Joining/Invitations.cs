using System.Collections.Immutable;
using System.Text.Json;
using Akka.Configuration;
using Eos.Fst;
using Eos.Host.Authentication;
using Eos.Kernel;
using Eos.Roster;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>Issues join tokens and admits the nodes that present them. Any node accepts any node's tokens.</summary>
/// <param name="httpAddress">The <c>host:port</c> of this node's HTTP port.</param>
internal sealed class Invitations(
    string httpAddress,
    GroupRows rows,
    GroupMembers members,
    Config config,
    string keytab,
    IClock clock
)
{
    /// <summary>The settings that a joining node inherits.</summary>
    private static readonly string[] SharedSettings =
    [
        "eos.instance",
        "eos.gateway.replicas",
        "eos.qdb.cluster",
        "eos.qdb.group",
        "eos.qdb.voters",
        "eos.raft.timeouts",
    ];

    public const string Prefix = RosterState.JoinRows;

    /// <summary>The path of the instance's certificate authority file, or empty if there is none.</summary>
    public string AuthorityPath { get; init; } = "";

    /// <summary>Creates a join token, and deletes expired ones.</summary>
    public async Task<JoinToken> InviteAsync(TimeSpan life)
    {
        var token = JoinToken.Create(httpAddress);
        var invitation = new Invitation(token.Key.Bytes, (clock.Now + life).Nanoseconds, null);
        await rows.ChangeAsync(Prefix, all =>
            all.SetItems(
                    all.Where(row => Parse(row.Value) is null)
                        .Select(row => KeyValuePair.Create(row.Key, (string?)null))
                )
                .SetItem(token.Key.Id, JsonSerializer.Serialize(invitation))
        );
        return token;
    }

    /// <summary>Answers an encrypted <see cref="JoinRequest"/> with an encrypted <see cref="JoinGrant"/>.</summary>
    /// <exception cref="EosException">The join is rejected. Only a grant consumes the token.</exception>
    public async Task<byte[]> AdmitAsync(byte[] message)
    {
        var id = JoinKey.IdOf(message) ?? throw NotValid();
        var invitation = Parse((await rows.ReadAsync(Prefix + id)).GetValueOrDefault("")) ?? throw NotValid();
        var key = new JoinKey(invitation.Key);
        var request = key.Open<JoinRequest>(message) ?? throw NotValid();
        await CheckEncryptionAsync(request);
        await members.PublishAsync();
        var present = await members.ReadAsync();
        var isRepeated = await members.IsUnstartedCandidateAsync(request.Place);
        if (invitation.Use is null)
            Check(request, isRepeated ? present.Remove(request.Place) : present);

        ImmutableArray<string> roles =
            !request.Roles.IsEmpty ? request.Roles
            : isRepeated || await members.CanAddVoterAsync(Scheduling.Geotags.SiteOf(request.Geotag))
                ? [EosNode.Qdb, EosNode.Mgm, EosNode.Fst]
            : [EosNode.Mgm, EosNode.Fst];
        await rows.ChangeAsync(Prefix + id, row =>
        {
            var now = Parse(row.GetValueOrDefault("")) ?? throw NotValid();
            var use = now.Use ?? request with { Roles = roles, UnencryptedPaths = null, HasOwnCertificate = false };
            if ((use.Attempt, use.Place) != (request.Attempt, request.Place))
                throw new EosException(
                    Errno.AccessDenied,
                    $"the join token was used by {use.Place} already: get a new one with 'eos node token'"
                );
            roles = use.Roles;
            return row.SetItem("", JsonSerializer.Serialize(now with { Use = use }));
        });
        if (roles.Contains(EosNode.Qdb))
            await members.NominateAsync(request.Place);
        var shared = SharedSettings.ToImmutableSortedDictionary(name => name, name => config.GetString(name));
        if (config.GetString(NetworkPreset.Key) == NetworkPreset.Wan)
            shared = shared.Add(NetworkPreset.Key, NetworkPreset.Wan);
        if (AuthorityPath.Length > 0 && !new Settings(config, "eos.http").Flag("ssl.automatic"))
            shared = shared.Add(JoinGrant.OptionalTlsKey, "on");
        return key.Seal(
            new JoinGrant(await File.ReadAllTextAsync(keytab), shared, present.Remove(request.Place), roles)
            {
                Authority = AuthorityPath.Length > 0 ? await File.ReadAllTextAsync(AuthorityPath) : null,
            }
        );
    }

    /// <summary>Keeps the keytab and the metadata away from unencrypted storage, if the instance requires it.</summary>
    private async Task CheckEncryptionAsync(JoinRequest request)
    {
        var row = (await rows.ReadAsync(EncryptionRequirement.Row)).GetValueOrDefault("", "");
        if (!EncryptionRequirement.Parse(row).IsRequired || request.UnencryptedPaths is [])
            return;
        var problem = request.UnencryptedPaths is [var path, ..]
            ? $"{path} is not encrypted: {EncryptionProbe.Advice}"
            : "this node's version does not verify it: upgrade the node";
        throw new EosException(Errno.NotPermitted, $"the instance requires encryption, but {problem}");
    }

    private void Check(JoinRequest request, ImmutableArray<string> present)
    {
        if (present.IsEmpty)
            throw new EosException(Errno.TryAgain, "the instance is starting");
        if (present.Contains(request.Place))
            throw new EosException(
                Errno.Exists,
                $"{request.Place} is a member of the metadata store already; if that node is lost, run "
                    + $"'eos node replace {request.Place}'"
            );
        if (IsLoopback(request.Place) != IsLoopback(httpAddress))
            throw new EosException(
                Errno.NetworkUnreachable,
                $"{request.Place} and {httpAddress} can't reach each other: start both nodes with --host, or neither"
            );
        CheckName(request);

        static bool IsLoopback(string place) => HostSettings.IsLoopback(NodeNames.HostOf(place));
    }

    /// <summary>Rejects a node whose certificate no client would accept.</summary>
    private void CheckName(JoinRequest request)
    {
        var host = NodeNames.HostOf(request.Place);
        if (
            AuthorityPath.Length == 0
            || request.HasOwnCertificate
            || InstanceAuthority.Read(AuthorityPath).Permits(host)
        )
            return;
        throw new EosException(
            Errno.Invalid,
            $"the instance's certificate authority cannot sign for {host}: join with a --host like "
                + $"{NodeNames.HostOf(httpAddress)}, or add {host} to eos.http.ssl.permitted-names on all nodes and "
                + "restart them in turn"
        );
    }

    /// <summary>Parses a stored invitation. Returns null if it is missing or expired.</summary>
    private Invitation? Parse(string? row) =>
        row is not null
        && JsonSerializer.Deserialize<Invitation>(row) is { } found
        && found.Expires > clock.Now.Nanoseconds
            ? found
            : null;

    private static EosException NotValid() =>
        new(
            Errno.KeyExpired,
            "the join token has expired or belongs to another instance: get a new one with 'eos node token'"
        );

    /// <param name="Use">The request that consumed the token, with the roles that were granted.</param>
    private sealed record Invitation(byte[] Key, long Expires, JoinRequest? Use);
}
