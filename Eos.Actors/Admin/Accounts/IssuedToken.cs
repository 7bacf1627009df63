using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Admin;

/// <summary>
/// The record used to list and revoke a token. It is stored outside the configuration, so that issuing a token does not
/// change state that every node reads.
/// </summary>
internal sealed record IssuedToken(string Row, string Id, long Created, long Expires, string Lineage, string Label)
{
    public const string Rows = Kv.SystemConfiguration.TokenPrefix;

    /// <summary>The max number of tokens listed per user. Those that expire first are dropped.</summary>
    private const int MaxListed = 1000;

    private const int MaxLabel = 200;

    /// <summary>The prefix of the id, in a record's lineage, of the key and generation that signed the token.</summary>
    private const string SignerPrefix = "signer:";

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

    /// <summary>Checks the token's signer. A record from before format 6 has none, and passes.</summary>
    public bool IsSignedBy(ImmutableArray<string> signers) =>
        Lineage.Split(' ').All(id => !id.StartsWith(SignerPrefix, StringComparison.Ordinal) || signers.Contains(id));

    public static string RowsOf(uint uid) => $"{Rows}{uid}/";

    public static string IdOf(EosToken token) => CredentialIds.Token + Passwords.DigestOf(token.Voucher)[..12];

    public static IssuedToken Parse(KeyValuePair<string, string> row)
    {
        var fields = row.Value.Split('\n', 4);
        return new(
            row.Key,
            row.Key[(row.Key.LastIndexOf('/') + 1)..],
            long.Parse(fields[0], CultureInfo.InvariantCulture),
            long.Parse(fields[1], CultureInfo.InvariantCulture),
            fields[2],
            fields[3]
        );
    }

    /// <summary>Stores a token's record and removes the records of expired tokens.</summary>
    /// <returns>False if the metadata store does not respond.</returns>
    public static async Task<bool> RecordAsync(
        IOperationContext context,
        uint uid,
        EosToken token,
        OperationFacts facts
    )
    {
        var now = facts.Now;
        if (
            await context.AskInstanceAsync(new InstanceProtocol.ReadRows(RowsOf(uid))) is not InstanceProtocol.Rows rows
        )
            return false;
        var label = PlainText.OneLine($"{token.Permission} {string.Join(' ', token.Paths)}");
        label = string.Concat(label.EnumerateRunes().Take(MaxLabel));
        var text = $"{now.Seconds}\n{token.Expires.Seconds}\n{token.Lineage} {SignersOf(facts)[0]}\n{label}";
        var change = rows
            .Values.Select(Parse)
            .OrderByDescending(other => other.Expires)
            .Where((other, index) => other.Expires <= now.Seconds || index >= MaxListed - 1)
            .Aggregate(Revision.None.AndRow(RowsOf(uid) + IdOf(token), text), (all, old) => all.AndRow(old.Row, null));
        return await context.AskInstanceAsync(new InstanceProtocol.WriteRows(change.Rows))
            is InstanceProtocol.RowWritten;
    }
}
