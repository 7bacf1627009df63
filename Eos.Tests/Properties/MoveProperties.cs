using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Properties;

/// <summary>
/// Tests many concurrent file and directory renames while gateways and the mover crash and messages are lost,
/// duplicated or delayed.
/// </summary>
public class MoveProperties
{
    private const int Renamings = 24;

    [Fact]
    public void Interrupted_and_interleaved_renames_lose_nothing_and_create_no_cycle() =>
        Seeds.ForAll(200, random => CheckRandomRenames(random));

    /// <summary>When the recycle bin keeps replaced files, no file ever disappears.</summary>
    [Fact]
    public void Files_that_are_replaced_are_in_the_recycle_bin() =>
        Seeds.ForAll(100, random => CheckRandomRenames(random, replace: true));

    private static void CheckRandomRenames(Random random, bool replace = false)
    {
        var eos = new NamespaceInMemory();
        if (replace)
            eos.Instance.Set(RecycleBin.Section, "enforce", "on");
        foreach (var path in (string[])["a/b/c", "a/d", "e/f", "g"])
            eos.Must(h => new MakeDirectory(h, "/eos/dev/" + path, true, null));
        foreach (var path in (string[])["a/b/x", "a/y", "e/f/z", "u", "g/v"])
            eos.Put("/eos/dev/" + path);
        var before = CountEntries(eos);

        var running = new List<IEnumerator<IFinal?>>();
        for (var begun = 0; begun < Renamings || running.Count > 0; )
        {
            if (begun < Renamings && (running.Count == 0 || random.Next(8) == 0))
            {
                begun++;
                running.Add(eos.Walk(Any(eos, random, replace)).GetEnumerator());
            }
            if (random.Next(3) == 0)
                eos.StepMover();
            if (random.Next(60) == 0)
                eos.CrashMover();
            if (random.Next(6) == 0)
                RedeliverOldMessage(eos, random);
            if (random.Next(20) == 0)
                eos.Now += TimeSpan.FromSeconds(random.Next(9));
            var one = running[random.Next(running.Count)];
            var lasts = one.MoveNext() && one.Current is null;
            if (!lasts || random.Next(80) == 0)
                running.Remove(one); // The rename was answered, or its gateway crashed.
        }
        eos.Heal();
        eos.MustBeOneTree();
        Assert.Equal(before.Files, CountEntries(eos).Files);
        if (!replace)
            Assert.Equal(before.Directories, CountEntries(eos).Directories);
    }

    private static (int Files, int Directories) CountEntries(NamespaceInMemory eos)
    {
        var all = eos.Tree("", DirectoryId.Root).ToList();
        return (all.Count(e => !e.IsDirectory), all.Count(e => e.IsDirectory));
    }

    private static Rename Any(NamespaceInMemory eos, Random random, bool replace)
    {
        var all = eos.Tree("", DirectoryId.Root)
            .Where(e =>
                e.Path.StartsWith("/eos/dev/", StringComparison.Ordinal)
                && !e.Path.StartsWith("/eos/dev/proc", StringComparison.Ordinal)
            )
            .ToList();
        var directories = all.Where(e => e.IsDirectory).Select(e => e.Path).Append("/eos/dev").ToList();
        var (from, isDirectory) = all[random.Next(all.Count)];
        var name = random.Next(2) == 0 ? from[(from.LastIndexOf('/') + 1)..] : $"n{random.Next(5)}";
        return new Rename(
            eos.HeadOfAnother(),
            from,
            $"{directories[random.Next(directories.Count)]}/{name}",
            replace && !isDirectory
        );
    }

    /// <summary>Delivers an earlier message again.</summary>
    private static void RedeliverOldMessage(NamespaceInMemory eos, Random random)
    {
        var old = eos
            .SentMessages.TakeLast(200)
            .OfType<DirectoryProtocol.ICommand>()
            .Where(c => c is DirectoryProtocol.IMove)
            .ToList();
        if (old.Count > 0)
            eos.Tell(old[random.Next(old.Count)]);
    }
}
