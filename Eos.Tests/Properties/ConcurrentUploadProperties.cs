using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Tests.Properties;

public class ConcurrentUploadProperties
{
    private ulong _files;

    [Fact]
    public void An_upload_fails_only_if_a_later_one_has_been_committed() => Seeds.ForAll(30, random =>
        {
            var directory = DirectoryModel.Begun();
            var running = new List<OpenRecord>();
            var stored = default(FileId);
            for (var step = 0; step < 300; step++)
            {
                directory.Now += TimeSpan.FromSeconds(random.Next(20));
                if (running.Count == 0 || random.Next(5) < 2)
                {
                    running.Add(Open(directory));
                    continue;
                }

                var open = running[random.Next(running.Count)];
                var isLate = open.File.Value < stored.Value;
                var action = random.Next(4);
                if (action == 0)
                    Assert.Equal(
                        isLate,
                        directory.Tell(new RenewOpen(DirectoryModel.Id, directory.Call(), open.Id)).Reply is Refused
                    );
                else if (action == 1)
                    directory.Tell(
                        new FstProtocol.AbandonOpen(DirectoryModel.Id, directory.Call().Op, open.Id, open.File)
                    );
                else if (action == 2 && isLate)
                    Assert.Equal(Errno.Busy, directory.Ask<FstProtocol.CommitRefused>(directory.CommitOf(open)).Why);
                else if (action == 2)
                    stored = directory.Ask<FstProtocol.Committed>(directory.CommitOf(open)).File;

                // With the last action, the client crashes and nobody tells the directory.
                if (action != 0)
                    running.Remove(open);
                Assert.Equal(stored, (directory.State.Entries.Find("f") as FileEntry)?.File.Id ?? default);
            }
        });

    [Fact]
    public void A_later_upload_does_not_overwrite_a_file_that_its_user_may_not_change()
    {
        var directory = DirectoryModel.Begun(mode: 0x1ed);
        var attributes = directory.State.Self!.Attributes.Add("sys.acl", "u:5:rwx!u");
        directory.Damage(state => state with { Self = state.Self! with { Attributes = attributes } });
        var first = directory.Ask<FileOpened>(RequestOf(directory, new Caller(5, 5))).Open;
        var second = directory.Ask<FileOpened>(RequestOf(directory, new Caller(5, 5))).Open;

        directory.Ask<FstProtocol.Committed>(directory.CommitOf(first));

        Assert.Equal(Errno.Exists, directory.Ask<FstProtocol.CommitRefused>(directory.CommitOf(second)).Why);
    }

    [Fact]
    public void The_number_of_opens_of_one_name_is_bounded()
    {
        var directory = DirectoryModel.Begun();
        for (var i = 0; i < ConcurrentUploads.MaxOpens; i++)
            Open(directory);
        Assert.Equal(ConcurrentUploads.MaxOpens, directory.State.Opens.Count);

        var last = Open(directory);

        Assert.Equal(last.Id, Assert.Single(directory.State.Opens).Key);
    }

    private OpenRecord Open(DirectoryModel directory) => directory.Ask<FileOpened>(RequestOf(directory)).Open;

    private OpenFile RequestOf(DirectoryModel directory, Caller? caller = null) =>
        new(DirectoryModel.Id, directory.Call(caller), "f", Overwrite: true, DirectoryModel.Plan(++_files))
        {
            IsConcurrent = true,
        };
}
