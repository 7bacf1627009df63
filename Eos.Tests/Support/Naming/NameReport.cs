using System.Text;

namespace Eos.Tests.Support.Naming;

/// <summary>Checks the rounds of a run, and says how much the run has shown.</summary>
internal sealed class NameReport
{
    public NameReport(IReadOnlyList<NameRound> rounds)
    {
        Rounds = rounds.Count;
        Calls = [.. rounds.SelectMany(round => round.History)];
        foreach (var round in rounds)
        {
            var verdict = NameChecker.Check(round.History);
            if (verdict is NameVerdict.Violated violated)
                Violations.Add($"FAULT in {Describe(round, violated.Call)}");
            else if (verdict is NameVerdict.Undecided undecided)
                Undecided.Add($"UNDECIDED in {Describe(round, undecided.Call)}");
        }
    }

    public int Rounds { get; }

    public List<string> Undecided { get; } = [];

    public List<NameCall> Calls { get; }

    /// <summary>For each round that breaks the rule, the wrong answer and the calls before it.</summary>
    public List<string> Violations { get; } = [];

    public int Changes => Calls.Count(call => call is { IsQuery: false, Result.Outcome: CallOutcome.Done });

    public List<NameCall> UnknownCalls => Calls.FindAll(call => call.Result.Outcome == CallOutcome.Unknown);

    /// <summary>Errors and undecided rounds prove nothing, so a run passes only if it has few of them.</summary>
    public bool HasPassed =>
        Violations.Count == 0
        && Changes > 0
        && UnknownCalls.Count <= Calls.Count / 10
        && Undecided.Count <= Rounds / 10;

    public override string ToString()
    {
        var text = new StringBuilder();
        foreach (var history in Violations.Concat(Undecided))
            text.AppendLine(history);
        foreach (var calls in UnknownCalls.GroupBy(call => $"{call.Client[..^1]} {call.Kind}: {call.Result.Value}"))
            text.AppendLine($"unknown outcome: {calls.Count()} x {calls.Key}");
        return text.Append($"{Rounds} rounds, {Calls.Count} calls, {Changes} acknowledged changes, ")
            .Append($"{UnknownCalls.Count} unknown outcomes; {Violations.Count} rounds break the rule, ")
            .Append($"{Undecided.Count} are undecided")
            .ToString();
    }

    private static string Describe(NameRound round, NameCall wrong)
    {
        var lines = round
            .History.Where(call => call.Start <= wrong.End)
            .OrderBy(call => call.Start)
            .Select(call => $"{(ReferenceEquals(call, wrong) ? '>' : ' ')} {call}");
        return $"{round.Top}: nothing explains {$"{wrong}".TrimStart()}\n{string.Join('\n', lines)}";
    }
}
