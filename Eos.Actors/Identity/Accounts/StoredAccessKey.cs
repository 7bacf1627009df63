using System.Globalization;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>An S3 access key, with its owner and its creation time in Unix seconds.</summary>
/// <param name="Uid">The uid of a user, or the <see cref="Team.KeyUid"/> of a team.</param>
internal sealed record StoredAccessKey(string Id, uint Uid, uint Gid, long Made, string Secret)
{
    /// <summary>Stands for a space in a stored secret, because spaces separate the fields of a row.</summary>
    private const char StoredSpace = '\u001f';

    public KeyScope Scope { get; init; } = KeyScope.Unlimited;

    public string Text =>
        string.Create(CultureInfo.InvariantCulture, $"{Uid} {Gid} {Made} {StoredSecret} {Scope.Write()}").TrimEnd(' ');

    /// <summary>Whether the secret has only printable ASCII characters, and no space.</summary>
    public bool HasPlainSecret => Secret.All(c => c is > ' ' and <= '~');

    private string StoredSecret => Secret.Replace(' ', StoredSpace);

    public static StoredAccessKey Parse(string id, string row)
    {
        var args = row.Split(' ');
        var numbers = args[..3].Select(arg => long.Parse(arg, CultureInfo.InvariantCulture)).ToList();
        var secret = args[3].Replace(StoredSpace, ' ');
        return new(id, (uint)numbers[0], (uint)numbers[1], numbers[2], secret) { Scope = KeyScope.Parse(args[4..]) };
    }

    public static StoredAccessKey? Find(InstanceState state, string id) =>
        state[AccountSections.AccessKey, id] is { } row ? Parse(id, row) : null;

    /// <summary>Returns the keys of a user or team, sorted by id.</summary>
    public static IEnumerable<StoredAccessKey> OwnedBy(InstanceState state, uint uid) =>
        CredentialTable.Of(state).AccessKeyIds[uid].Select(id => Find(state, id)!);

    /// <summary>Removes a key and all that is recorded about it.</summary>
    public static Revision Remove(Revision revision, string id) =>
        revision
            .AndRow(InstanceRows.AccessKeys + id, null)
            .And(Lineage.OriginSection, CredentialIds.AccessKey + id, null)
            .And(AccountSections.AccessKeyUse, id, null)
            .And(AccountSections.AccessKeyViewers, id, null);

    /// <summary>Returns the last recorded use. That of an earlier key with the same id does not count.</summary>
    public CredentialUse LastUseIn(InstanceState state) =>
        CredentialUse.Of(CredentialIds.AccessKey + Id, state) is var use && use.Time >= Made ? use : CredentialUse.None;

    /// <summary>Returns the users who have seen the current secret of a team's key.</summary>
    public IEnumerable<uint> ViewersIn(InstanceState state) =>
        (state[AccountSections.AccessKeyViewers, Id] ?? "")
            .Split(' ')
            .Select(text => Digits.Parse<uint>(text))
            .OfType<uint>();

    public Revision SetViewers(Revision revision, IEnumerable<uint> uids) =>
        revision.And(AccountSections.AccessKeyViewers, Id, uids.Any() ? string.Join(' ', uids.Distinct()) : null);
}
