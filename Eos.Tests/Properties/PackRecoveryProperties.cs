using Eos.Fst;
using Eos.Tests.Support;

namespace Eos.Tests.Properties;

/// <summary>Tests recovery when packs and their index are damaged, deleted or rolled back between runs.</summary>
public class PackRecoveryProperties
{
    [Fact]
    public void A_file_with_an_intact_item_stays_readable_after_any_damage_to_packs_and_index() =>
        Seeds.ForAll(40, random =>
        {
            using var run = new Run(random);
            var failure = Record.Exception(run.Go);
            Assert.True(failure is null, $"{failure}\n{string.Join('\n', run.Story)}");
        });

    private sealed class Run(Random random) : IDisposable
    {
        private readonly PackBench _bench = new();
        private readonly bool _hasOldIndex = random.Next(4) == 0;

        /// <summary>Copies of every pack and of the index, taken at each stop.</summary>
        private readonly List<(string Path, byte[] Bytes)> _backups = [];

        public List<string> Story { get; } = [];

        public void Go()
        {
            _bench.Start();
            for (var round = 0; round < 8; round++)
            {
                Work();
                _bench.Stop();
                if (_hasOldIndex)
                    _bench.RemoveIndexChecksums();
                _backups.AddRange(_bench.Packs.Append(_bench.Index).Select(path => (path, File.ReadAllBytes(path))));
                var duplicated = _bench.FindFiles(intact => intact > 1);
                for (var harms = 1 + random.Next(3); harms > 0 && _bench.Packs.Count > 0; harms--)
                    Pick<Action>([ZeroPage, ZeroLastPage, RemovePack, RemoveIndex, RemoveIndex, PutBack, PutBack])();

                _bench.Forget(_bench.FindFiles(intact => intact == 0));
                _bench.Start();
                _bench.Files.Except(duplicated).ToList().ForEach(_bench.CheckFile);
                _bench.Tend(12);
                Assert.Empty(_bench.FindFiles(intact => intact == 0));

                // The index may point to the damaged one of two identical items. A rebuild finds the other.
                if (duplicated.Count > 0 && Record.Exception(_bench.CheckFiles) is DiskFault)
                {
                    _bench.Stop();
                    RemoveIndex();
                    _bench.Start();
                }
                _bench.CheckFiles();
            }
        }

        public void Dispose() => _bench.Dispose();

        private void Work()
        {
            for (var i = 0; i < 14; i++)
                _bench.Store(Pick([1, 300, 3000, 9000]));
            _bench.Store(Pick([1, 300, 3000, 9000]), Pick(_bench.Files));
            _bench.Append(Pick(_bench.Files));
            _bench.Delete(_bench.Files.FindAll(_ => random.Next(3) == 0));
            _bench.Tend(random.Next(4));
            _bench.CheckFiles();
        }

        private void ZeroPage() => Zero(pages => random.Next(pages));

        /// <summary>Zeroes a pack's last page, which holds the compaction markers.</summary>
        private void ZeroLastPage() => Zero(pages => pages - 1);

        private void Zero(Func<int, int> choosePage)
        {
            var pack = Pick(_bench.Packs);
            var bytes = File.ReadAllBytes(pack);
            var page = choosePage(bytes.Length / PackFiles.PageSize);
            Tell($"zero page {page} of", pack);
            bytes.AsSpan(page * PackFiles.PageSize, PackFiles.PageSize).Clear();
            File.WriteAllBytes(pack, bytes);
        }

        private void RemovePack() => Remove(Pick(_bench.Packs));

        private void RemoveIndex() => Remove(_bench.Index);

        private void Remove(string path)
        {
            Tell("remove", path);
            File.Delete(path);
        }

        private void PutBack()
        {
            var isIndex = random.Next(3) == 0;
            var (path, bytes) = Pick(_backups.FindAll(backup => backup.Path == _bench.Index == isIndex));
            Tell($"put back {bytes.Length} bytes of", path);
            File.WriteAllBytes(path, bytes);
        }

        private void Tell(string deed, string path) => Story.Add($"{deed} {Path.GetFileName(path)}");

        private T Pick<T>(IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];
    }
}
