using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Eos.Tests.Architecture;

public class HouseTests
{
    private static readonly string[] Product = [.. SourceTree.Product, "Eos.Generators", "Eos.Benchmarks"];

    [Fact]
    public void No_source_file_is_longer_than_400_lines() =>
        Assert.Empty(
            SourceTree.Of([.. Product, "Eos.Tests"]).Where(f => f.Text.Count(c => c == '\n') > 400).Select(f => f.Path)
        );

    [Fact]
    public void Lines_have_at_most_120_characters() =>
        Assert.Empty(
            from file in SourceTree.Of([.. Product, "Eos.Tests"])
            let tree = new Lazy<SyntaxTree>(() => CSharpSyntaxTree.ParseText(file.Text))
            from line in file.Text.Split('\n').Select((text, index) => (Text: text, Number: index + 1))
            where line.Text.Length > 120 && !Regex.IsMatch(line.Text, @"^ *public async Task \w+\(\)$")
            where !IsLimitInsideLiteral(tree.Value, line.Number)
            select $"{file.Path}:{line.Number}: {line.Text.Length}"
        );

    /// <summary>Checks whether column 120 of a line falls inside a literal, which is never wrapped.</summary>
    private static bool IsLimitInsideLiteral(SyntaxTree tree, int line)
    {
        var limit = tree.GetText().Lines[line - 1].Start + 120;
        var around = tree.GetRoot().FindToken(limit).Parent!.AncestorsAndSelf();
        return around.Any(node => node is LiteralExpressionSyntax or InterpolatedStringExpressionSyntax);
    }

    [Fact]
    public void No_source_file_has_markers_of_unfinished_work_or_regions() =>
        Assert.Empty(
            SourceTree
                .Of([.. Product, "Eos.Tests"])
                .Where(f => !f.Path.EndsWith("HouseTests.cs", StringComparison.Ordinal))
                .Where(f => Regex.IsMatch(f.Text, @"\b(TODO|FIXME|HACK|TBD)\b|NotImplementedException|#region"))
                .Select(f => f.Path)
        );

    [Fact]
    public void Actors_and_rules_never_block_and_take_time_randomness_and_ids_as_inputs() =>
        Assert.Empty(
            SourceTree
                .Lines(
                    new Regex(
                        @"Thread\.Sleep|Task\.Delay|DateTime(Offset)?\.(Utc)?Now|Guid\.NewGuid|Random\.Shared|\.Result\b(?!\s*\?)|\.Wait\(\)|async void|\bTask\.Run\("
                    ),
                    "Eos.Actors"
                )
                .Where(l => !IsInKernelOrClient(l))
                .ToList()
        );

    /// <summary>Akka.NET needs a public constructor, and reports its absence only when the actor starts.</summary>
    [Fact]
    public void Every_actor_has_a_public_constructor() =>
        Assert.Empty(
            new[] { typeof(EosNode), typeof(Host.HostSettings), typeof(Host.RestoreCommand), typeof(HouseTests) }
                .SelectMany(t => t.Assembly.GetTypes())
                .Where(t =>
                    !t.IsAbstract && t.IsSubclassOf(typeof(Akka.Actor.ActorBase)) && t.GetConstructors().Length == 0
                )
                .Select(t => t.FullName)
        );

    [Fact]
    public void Tests_wait_for_events_and_do_not_sleep() =>
        Assert.Empty(
            SourceTree
                .Lines(new Regex(@"Thread\.Sleep|Task\.Delay"), "Eos.Tests")
                .Where(l => !l.StartsWith("Eos.Tests/Architecture/", StringComparison.Ordinal))
                .ToList()
        );

    /// <summary>
    /// Tests that start processes run in parallel, so their deadlines must use <see cref="Support.MachineClock"/>,
    /// which allows for load. A test that measures real time or pauses nodes for seconds must run alone.
    /// </summary>
    [Fact]
    public void Process_tests_that_measure_real_time_or_pause_nodes_run_alone() =>
        Assert.Empty(
            SourceTree
                .Of("Eos.Tests/Process", "Eos.Tests/Scenarios")
                .Where(f => Regex.IsMatch(f.Text, @"Stopwatch|\bPause(Async)?\(|\b(LongPause|ProcessChaos)\b"))
                .Where(f => !f.Text.Contains("[Collection(AloneCollection.Name)]", StringComparison.Ordinal))
                .Select(f => f.Path)
        );

    /// <summary>Other HTTP clients would send signed capabilities to a proxy set in the environment.</summary>
    [Fact]
    public void Every_HTTP_client_is_created_by_DirectHttp() =>
        Assert.Empty(
            SourceTree
                .Lines(
                    new Regex(
                        @"new (SocketsHttpHandler|HttpClientHandler)\b|new HttpClient\((?!handler\))|HttpClient\??( \w+)+ = new\((?!DirectHttp\.)|HttpClient \{"
                    ),
                    [.. Product, "Eos.Tests"]
                )
                .Where(l =>
                    !l.StartsWith("Eos.Actors/Kernel/Network/DirectHttp.cs", StringComparison.Ordinal)
                    && !l.StartsWith("Eos.Tests/Architecture/", StringComparison.Ordinal)
                )
                .ToList()
        );

    [Fact]
    public void Rules_and_states_do_not_use_actors_or_IO() =>
        Assert.Empty(
            SourceTree
                .Of("Eos.Actors")
                .Where(f => Regex.IsMatch(f.Path, @"(Rules|State|Plan|Pages|Placement|Scoring)\.cs$"))
                .Where(f => Regex.IsMatch(f.Text, @"using Akka|Akka\.Actor|System\.IO\b|\bConsole\."))
                .Select(f => f.Path)
        );

    /// <summary>Checks whether a line is in the kernel or the client, which may use the clock and block.</summary>
    private static bool IsInKernelOrClient(string line) =>
        line.StartsWith("Eos.Actors/Kernel/", StringComparison.Ordinal)
        || line.StartsWith("Eos.Actors/Client/", StringComparison.Ordinal);

    [Fact]
    public void Endpoints_leave_claims_and_tickets_to_CallerResolver() =>
        Assert.Empty(
            SourceTree
                .Lines(new Regex(@"SignedTicket\.Sign|\b(Ticket|Door) = "), "Eos.Hosting")
                .Where(l => !l.StartsWith("Eos.Hosting/Callers/", StringComparison.Ordinal))
                .ToList()
        );
}
