using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Gateway;

/// <summary>Collects the <see cref="RightsLeases"/> that changes end. Any change of a setting ends them all.</summary>
/// <param name="state">The configuration after the changes.</param>
internal sealed class AffectedRights(InstanceState state, VidBook vid, UserBook users, Instant now)
{
    /// <summary>The max number of leases to recall one by one, well below the capacity of a change log.</summary>
    private const int MaxLeases = 1_000;

    private readonly HashSet<ulong> _leases = [];

    public Instant Now => now;

    public IEnumerable<ulong> Leases =>
        AffectsEverybody ? [RightsLeases.Everybody, LeaseProtocol.Configuration] : _leases;

    private bool AffectsEverybody => _leases.Contains(RightsLeases.Everybody) || _leases.Count > MaxLeases;

    public void Add(InstanceProtocol.Published change)
    {
        if (change.HasSettings)
            AddLease(RightsLeases.Everybody);
        foreach (var edit in change.Edits.TakeWhile(_ => !AffectsEverybody))
            Add(edit);
    }

    /// <summary>Adds the recipients of a share. The holders of links have no lease of their own.</summary>
    public void Add(Share share)
    {
        if (share.Kind == ShareKind.Team)
            AddTeam(share.With);
        else
            AddLease(share.Kind == ShareKind.User ? RightsLeases.OfUser(share.With) : LeaseProtocol.Configuration);
    }

    /// <summary>Returns the part of a user's row that rights depend on. A credential ends by other rows.</summary>
    private static Account? RightsIn(string? row) =>
        row is null
            ? null
            : AccountTable.ParseUser(row).WithoutCredentials() with
            {
                InvitationExpires = 0,
                BoundAt = 0,
                FollowedSubject = null,
                KeptSubjectId = null,
                AwaitsHome = false,
            };

    private static IEnumerable<uint> Difference(IEnumerable<uint> before, IEnumerable<uint> after) =>
        before.Except(after).Concat(after.Except(before));

    /// <remarks>A new credential changes nothing that is cached, and mounts use neither sessions nor S3 keys.</remarks>
    private void Add(RowEdit edit)
    {
        switch (edit)
        {
            case { Section: AccountSections.Login, Before: { } row, After: null }
                when AccountTable.ParseLogin(row) is var login && login.Expires > now.Seconds:
                AddLease(RightsLeases.OfUser(login.Uid));
                break;
            case { Section: AccountSections.Password, Before: { } row } when PasswordRow.Parse(row) is { } password:
                AddLease(RightsLeases.OfUser(password.Uid));
                break;
            case { Section: AccountSections.Revoked, After: { } row }:
                AddLease(RightsLeases.OfUser(CredentialTable.UserOfRevoked(edit.Key, row)));
                break;
            case { Section: AccountSections.User } when RightsIn(edit.Before) != RightsIn(edit.After):
                foreach (var user in edit.Steps.Select(step => AccountTable.ParseUser(step.Row)))
                {
                    AddUser(user.Uid);
                    if (user.HasOwnGroup)
                        AddLease(RightsLeases.OfGroup(user.Gid));
                }
                break;
            case { Section: AccountSections.Team }:
                AddTeams([.. edit.Steps.Select(step => AccountTable.ParseTeam(step.Row))]);
                break;
            case { Section: AccountSections.Share }:
                foreach (var share in edit.Steps.Select(step => Share.Parse(new(edit.Key, step.Row))))
                    if (edit.Before is not null || share.Kind != ShareKind.Link)
                        Add(share);
                break;
            case { Section: AccountSections.LeftShare }:
                var (before, after) = (ShareTable.ParseLeft(edit.Before), ShareTable.ParseLeft(edit.After));
                foreach (var uid in Difference(before, after))
                    AddLease(RightsLeases.OfUser(uid));
                break;
        }
    }

    /// <summary>Adds a user, and the recipients of the user's shares, which depend on their owner.</summary>
    private void AddUser(uint uid)
    {
        AddLease(RightsLeases.OfUser(uid));
        foreach (
            var share in ShareTable
                .Of(state)
                .OwnedBy(uid)
                .DistinctBy(share => (share.Kind, share.With))
                .TakeWhile(_ => !AffectsEverybody)
        )
            Add(share);
    }

    /// <param name="versions">The team before and after a change, or only one of them.</param>
    private void AddTeams(Team[] versions)
    {
        var members = versions.SelectMany(team => team.Members);
        if (versions is [var before, var after] && before with { Members = after.Members } == after)
            members = Difference(before.Members, after.Members);
        else
            AddTeam(versions[0].Gid);
        foreach (var uid in members)
            AddUser(uid);
    }

    /// <summary>Adds all callers that have a team's gid. The system and mapping rules can give it to anybody.</summary>
    private void AddTeam(uint gid)
    {
        var isGivenElsewhere = users.IsSystemId(gid) || vid.Gids.Values.Any(gids => gids.Contains(gid));
        AddLease(isGivenElsewhere ? RightsLeases.Everybody : RightsLeases.OfGroup(gid));
        foreach (var uid in AccountTable.Of(state).Team(gid)?.Members ?? [])
            AddLease(RightsLeases.OfUser(uid));
    }

    private void AddLease(ulong lease)
    {
        _leases.Add(lease);
        _leases.Add(LeaseProtocol.Configuration);
    }
}
