using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Properties;

/// <summary>Tests small uploads while crashes lose their opens, commits are repeated and disks are swept.</summary>
public sealed class LostOpenProperties
{
    private const string D = "/eos/dev/d";

    [Fact]
    public void An_acknowledged_upload_survives_and_a_deleted_or_disowned_one_never_appears() =>
        Seeds.ForAll(40, random =>
        {
            var eos = new NamespaceInMemory();
            eos.Must(h => new MakeDirectory(h, D, false, null));
            var id = new DirectoryId(Assert.IsType<Status>(eos.Do(h => new Stat(h, D))).Entry.Id);
            var uploads = new List<(string Name, Redirect Opened)>();
            var expected = new Dictionary<string, FileId>();
            HashSet<FileId> committed = [],
                dropped = [];
            eos.Deleting = order => dropped.UnionWith(order.Files);

            for (var step = 0; step < 80; step++)
            {
                var name = $"f{random.Next(3)}";
                switch (uploads.Count == 0 ? 0 : random.Next(9))
                {
                    case < 3:
                        var request = new OpenWrite(eos.Head(), $"{D}/{name}", 3, true, null);
                        uploads.Add((name, Assert.IsType<Redirect>(eos.Do(request))));
                        break;
                    case < 6:
                        Commit(RecentUpload());
                        break;
                    case 6:
                        eos.CrashDirectories();
                        break;
                    case 7:
                        Sweep(RecentUpload().Opened);
                        break;
                    default:
                        Assert.Equal(expected.Remove(name), eos.Do(h => new RemoveFile(h, $"{D}/{name}")) is Done);
                        break;
                }

                var files = eos.State(id).Entries.All.Cast<FileEntry>();
                Assert.Equal(expected, files.ToDictionary(entry => entry.Name, entry => entry.File.Id));
                Assert.DoesNotContain(expected.Values, dropped.Contains);
            }

            Assert.NotEmpty(committed);
            eos.MustBeOneTree();

            (string Name, Redirect Opened) RecentUpload() => uploads[^(1 + random.Next(Math.Min(4, uploads.Count)))];

            void Commit((string Name, Redirect Opened) upload)
            {
                if (eos.Commit(upload.Opened, 3) is FstProtocol.Committed && committed.Add(upload.Opened.File))
                    expected[upload.Name] = upload.Opened.File;
            }

            void Sweep(Redirect opened)
            {
                var query = new FstProtocol.WhoOwns(
                    id,
                    eos.HeadOfAnother().Op,
                    new(1),
                    [new(opened.File, opened.Open)]
                );
                if (eos.Tell(query) is FstProtocol.Owned { Verdicts: [FstProtocol.Ownership.Unknown] })
                    dropped.Add(opened.File);
            }
        });
}
