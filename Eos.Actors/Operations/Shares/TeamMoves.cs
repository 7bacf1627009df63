using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Logs what is moved out of a team's directory, because that leaves nothing in the team's bin.</summary>
internal sealed class TeamMoves(BinLocator locator, VirtualIdentity who, OperationFacts facts)
{
    /// <summary>Logs a completed move if it has left a team. The paths have their symbolic links resolved.</summary>
    public async Task LogAsync(EosPath from, EosPath to)
    {
        if (from.Parent.Names.AsSpan().SequenceEqual(to.Parent.Names.AsSpan()))
            return;
        if (await locator.FindBinAsync(from) is not { IsOfTeam: true } team)
            return;
        if (await locator.FindBinAsync(to) is { IsOfTeam: true } target && target.Id == team.Id)
            return;

        var name = PlainText.Value(facts.Users().Group(team.Id));
        var user = PlainText.Value(facts.Users().User(who.Author.Uid));
        facts.LogAccess(
            $"moved out of a team: team={name} by={user} host={PlainText.Value(who.Host)} "
                + $"from={PlainText.Quoted(from.ToString())} to={PlainText.Quoted(to.ToString())}"
        );
    }
}
