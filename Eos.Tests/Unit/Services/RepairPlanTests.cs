using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Tests.Unit.Services;

/// <summary>Tests how the health of a file is determined and which repair steps result from it.</summary>
public sealed class RepairPlanTests
{
    private static readonly LayoutId Two = LayoutId.Create(LayoutType.Replica, 2, ChecksumType.Adler32);
    private static readonly LayoutId Raid6 = LayoutId.CreateCoded(LayoutType.Raid6, 6, 2, ChecksumType.Adler32, 4);

    /// <summary>Each letter is one location on its own node: g (good), b (bad), a (offline) or d (dead).</summary>
    [Theory]
    [InlineData("gg", "Healthy", "None")]
    [InlineData("ga", "Degraded", "None")]
    [InlineData("gd", "Degraded", "Copy replacing 2")]
    [InlineData("g", "Degraded", "Copy")]
    [InlineData("gb", "Degraded", "Repair 2")]
    [InlineData("ggb", "Surplus", "Drop 3")]
    [InlineData("dgg", "Surplus", "Drop 1")]
    [InlineData("ab", "Offline", "Stuck NetworkUnreachable")]
    [InlineData("db", "Lost", "Stuck InputOutput")]
    [InlineData("gggggd", "Degraded", "Copy replacing 6")]
    [InlineData("ggggba", "Degraded", "Repair 5")]
    [InlineData("gggadd", "Offline", "Stuck NetworkUnreachable")]
    [InlineData("gggddd", "Lost", "Stuck InputOutput")]
    public void The_locations_of_a_file_determine_its_state_and_the_next_repair_step(
        string letters,
        string state,
        string step
    )
    {
        var health = EvaluateHealth(
            letters.Length < 4 ? Two : Raid6,
            [.. letters.Select((letter, i) => PlaceOf(letter, i + 1))]
        );

        Assert.Equal((state, step), (health.State.ToString(), Describe(RepairPlan.Next(Question(health, 10)))));
    }

    [Fact]
    public void A_duplicate_stripe_counts_once_and_the_extra_copy_is_dropped()
    {
        var health = EvaluateHealth(
            Raid6,
            [.. Enumerable.Range(1, 6).Select(fs => PlaceOf('g', fs) with { Stripe = Math.Min(fs, 5) })]
        );

        Assert.Equal((FileState.Degraded, "Drop 6"), (health.State, Describe(RepairPlan.Next(Question(health, 10)))));
    }

    [Fact]
    public void Surplus_replicas_on_a_shared_node_or_a_draining_disk_are_dropped_first()
    {
        var (one, two, three) = (PlaceOf('g', 1), PlaceOf('g', 2), PlaceOf('g', 3) with { Filled = 0.9 });

        Assert.Equal(two.Fs, Assert.Single(EvaluateHealth(Two, [one, two with { Node = one.Node }, three]).Surplus).Fs);
        Assert.Equal(
            one.Fs,
            Assert.Single(EvaluateHealth(Two, [one with { IsDraining = true }, two, three]).Surplus).Fs
        );
    }

    [Fact]
    public void Repair_terminates_for_random_locations_and_never_reduces_the_number_of_good_copies()
    {
        var random = new Random(21);
        for (var round = 0; round < 3000; round++)
        {
            var layout = round % 2 == 0 ? Two : Raid6;
            var count = random.Next(1, layout.IsCoded ? 7 : 5);
            var places = Enumerable
                .Range(1, count)
                .Select(fs => PlaceOf("ggggggbad"[random.Next(9)], fs) with { IsWritable = random.Next(4) > 0 })
                .ToList();
            FsId? leaves = random.Next(3) == 0 ? new FsId(1) : null;
            var filesystems = count + random.Next(4);
            for (var steps = 0; Apply(layout, places, leaves, filesystems); steps++)
                Assert.True(steps < 20, $"round {round} does not end");
        }
    }

    /// <summary>Applies the next repair step. Returns false if there is no further step.</summary>
    private static bool Apply(LayoutId layout, List<CopyLocation> places, FsId? leaves, int filesystems)
    {
        var before = EvaluateHealth(layout, places);
        var step = RepairPlan.Next(
            Question(before, filesystems) with
            {
                MoveOff = leaves,
                Excluded = leaves is { } left ? [left] : [],
            }
        );
        if (step is RepairStep.Copy copy)
        {
            Assert.True(before.Spare >= 0 && places.All(place => place.Fs != copy.Target));
            places.RemoveAll(place => place.Fs == copy.Replaces);
            places.Add(PlaceOf('g', (int)copy.Target.Value));
        }
        else if (step is RepairStep.Repair repair)
            places[places.FindIndex(place => place.Fs == repair.Fs)] = PlaceOf('g', (int)repair.Fs.Value);
        else if (step is RepairStep.Drop drop)
            Assert.True(places.RemoveAll(place => place.Fs == drop.Fs) == 1 && before.Good.Length == layout.Stripes);

        Assert.True(EvaluateHealth(layout, places).Good.Length >= before.Good.Length, $"{step} lowers the good copies");
        Assert.True(!layout.IsCoded || places.Count <= layout.Stripes, $"{step} gives more stripes than there are");
        return step is not (RepairStep.None or RepairStep.Stuck);
    }

    private static FileHealth EvaluateHealth(LayoutId layout, IReadOnlyCollection<CopyLocation> places) =>
        ReplicaHealth.Classify(new Content(1000, Checksum.None, layout, [.. places.Select(place => place.Fs)]), places);

    private static CopyLocation PlaceOf(char letter, int fs) =>
        new(
            new FsId((uint)fs),
            letter switch
            {
                'a' => Presence.Away,
                'd' => Presence.Dead,
                _ => Presence.Online,
            }
        )
        {
            Node = $"node{fs}",
            Group = "default.0",
            IsWritable = letter is 'g' or 'b',
            Fault = letter == 'b' ? CopyFault.Missing : CopyFault.None,
        };

    private static RepairContext Question(FileHealth health, int filesystems) =>
        new(
            health,
            1000,
            [
                .. Enumerable
                    .Range(1, filesystems)
                    .Select(fs => new Candidate(
                        new FsId((uint)fs),
                        $"node{fs}",
                        "",
                        "default",
                        "default.0",
                        true,
                        1 << 20,
                        0
                    )),
            ],
            1
        );

    private static string Describe(RepairStep step) =>
        step switch
        {
            RepairStep.Copy { Replaces: { } lost } => $"Copy replacing {lost}",
            RepairStep.Repair repair => $"Repair {repair.Fs}",
            RepairStep.Drop drop => $"Drop {drop.Fs}",
            RepairStep.Stuck stuck => $"Stuck {stuck.Why.Why}",
            _ => step.GetType().Name,
        };
}
