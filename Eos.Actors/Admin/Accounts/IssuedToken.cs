using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;

namespace Eos.Admin;

/// <summary>The outcome of storing a token's record.</summary>
internal enum TokenRecording
{
    Stored,
    TooMany,
    NoResponse,
}

/// <summary>
/// The record used to list and revoke a token. It is stored outside the configuration, so that issuing a token does not
/// change state that every node reads.
/// </summary>
internal sealed record IssuedToken(string Row, string Id, long Created, long Expires, string Lineage, string Label)
{
    public const string Rows = Kv.SystemConfiguration.TokenPrefix;

    /// <summary>
    /// The max number of a user's records whose ids begin with the same digit. Issuing a token reads only that
    /// sixteenth of the records.
    /// </summary>
    public const int MaxPerShard = 4096;

    private const int MaxLabel = 200;

    /// <summary>The max length of a stored scope, since a user's records are read together.</summary>
    private const int MaxScope = EosPath.MaxPath;

    private const string PathSeparator = "://:",
        TreeFlag = "tree";

    /// <summary>The prefix of the id, in a record's lineage, of the key and generation that signed the token.</summary>
    private const string SignerPrefix = "signer:";

    /// <summary>The resolved paths that the token covers, or an estimate if the record has only the label.</summary>
    public required TokenScope Scope { get; init; }

    /// <summary>The last use, which follows the creation time in the record's first line from format 10.</summary>
    public CredentialUse LastUse { get; init; } = CredentialUse.None;

    /// <summary>Returns the ids of the signers whose tokens are accepted, the current one first.</summary>
    public static ImmutableArray<string> SignersOf(OperationFacts facts)
    {
        var generation = TokenRules.GenerationOf(facts.View().Configuration);
        return
        [
            .. new[] { facts.TokenKey(), facts.OtherTokenKey() }
                .OfType<byte[]>()
                .Select(key => SignerPrefix + Passwords.DigestOf($"{generation} {Convert.ToHexString(key)}")[..12]),
        ];
    }

    /// <summary>
    /// Checks that the token works, or will once its user is enabled again. A record from before format 6 has no
    /// signer.
    /// </summary>
    public bool IsValid(ImmutableArray<string> signers, InstanceState instance, Instant now) =>
        Expires > now.Seconds
        && Lineage.Split(' ').All(id => !id.StartsWith(SignerPrefix, StringComparison.Ordinal) || signers.Contains(id))
        && Identity.Lineage.Validate(Lineage, instance)?.Reason != ErrorReason.Revoked;

    public static string RowsOf(uint uid) => $"{Rows}{uid}/";

    public static string IdOf(EosToken token) => CredentialIds.Token + Passwords.DigestOf(token.Voucher)[..12];

    public static IssuedToken Parse(KeyValuePair<string, string> row)
    {
        var fields = row.Value.Split('\n', 5);
        var times = fields[0].Split(' ', 2);
        return new(
            row.Key,
            row.Key[(row.Key.LastIndexOf('/') + 1)..],
            long.Parse(times[0], CultureInfo.InvariantCulture),
            long.Parse(fields[1], CultureInfo.InvariantCulture),
            fields[2],
            fields[3]
        )
        {
            Scope = fields is [_, _, _, _, var scope] ? ParseScope(scope) : EstimateScope(fields[3]),
            LastUse = CredentialUse.Parse(times.ElementAtOrDefault(1) ?? ""),
        };
    }

    /// <summary>Returns the text of a record with another last use.</summary>
    public static string WithUse(string record, CredentialUse use) =>
        $"{record[..record.AsSpan().IndexOfAny(' ', '\n')]} {use.Write()}{record[record.IndexOf('\n')..]}";

    /// <summary>Returns a user's records, or null if the metadata store does not respond.</summary>
    /// <param name="idPrefix">The start of the ids to read, or empty for all.</param>
    public static async Task<IEnumerable<IssuedToken>?> ReadAsync(
        IOperationContext context,
        uint uid,
        string idPrefix = ""
    )
    {
        var reply = await context.AskInstanceAsync(new InstanceProtocol.ReadRows(RowsOf(uid) + idPrefix));
        return (reply as InstanceProtocol.Rows)?.Values.Select(Parse);
    }

    /// <summary>Stores a token's record, which stays for as long as the token is valid.</summary>
    public static async Task<TokenRecording> RecordAsync(
        IOperationContext context,
        uint uid,
        EosToken token,
        OperationFacts facts
    )
    {
        var now = facts.Now;
        var id = IdOf(token);
        if ((await ReadAsync(context, uid, id[..(CredentialIds.Token.Length + 1)]))?.ToList() is not { } others)
            return TokenRecording.NoResponse;

        var signers = SignersOf(facts);
        var obsolete = others.FindAll(other =>
            others.Count < MaxPerShard ? other.Expires <= now.Seconds : !other.IsValid(signers, facts.Instance(), now)
        );
        if (others.Count - obsolete.Count >= MaxPerShard)
            return TokenRecording.TooMany;

        var label = PlainText.OneLine($"{token.Permission} {string.Join(' ', token.Paths)}");
        label = string.Concat(label.EnumerateRunes().Take(MaxLabel));
        var text = $"{now.Seconds}\n{token.Expires.Seconds}\n{token.Lineage} {signers[0]}\n{label}";
        var scope = string.Join(PathSeparator, token.RealPaths.Prepend(token.Tree ? TreeFlag : ""));
        if (scope.Length <= MaxScope)
            text += $"\n{scope}";
        var change = obsolete.Aggregate(Revision.None.AndRow(RowsOf(uid) + id, text), (all, old) =>
            all.AndRow(old.Row, null)
        );
        var reply = await context.AskInstanceAsync(new InstanceProtocol.WriteRows(change.Rows));
        return reply is InstanceProtocol.RowWritten ? TokenRecording.Stored : TokenRecording.NoResponse;
    }

    private static TokenScope ParseScope(string text)
    {
        var parts = text.Split(PathSeparator);
        return new([.. parts[1..]], Tree: parts[0] == TreeFlag);
    }

    /// <summary>
    /// Reads the paths in a label, which does not say whether the token is for a tree. A path that was cut off stands
    /// for all of its directory.
    /// </summary>
    private static TokenScope EstimateScope(string label)
    {
        var paths = label.Split(" /").Skip(1).Select(path => $"/{path}").ToArray();
        if (paths is [.., var last] && label.EnumerateRunes().Count() >= MaxLabel)
            paths[^1] = last[..(last.LastIndexOf('/') + 1)];
        return new([.. paths], Tree: true);
    }
}
