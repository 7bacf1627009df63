namespace Eos.Fst;

/// <summary>Writes and syncs an inline replica. Writes run concurrently, so that they share syncs.</summary>
internal sealed record InlineWrite(TransferId Transfer, InlineProtocol.StoreReplica Order) : FilesystemEffect
{
    public sealed record Written(TransferId Transfer, bool IsSuccess);

    public async Task<Written> RunAsync(IDisk disk, FilesystemMeter meter)
    {
        var record = Order.Record;
        var lane = new DiskLane(meter.Scheduler, DiskCaller.ForUser(record.Uid));
        IUpload? upload = null;
        try
        {
            if (lane.IsFull || !await lane.RunAsync(TryWrite))
                return new(Transfer, IsSuccess: false);

            await lane.CompleteAsync(upload!, record);
            return new(Transfer, IsSuccess: true);
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            return new(Transfer, IsSuccess: false);
        }
        finally
        {
            await lane.CloseAsync(upload);
        }

        bool TryWrite()
        {
            // After a metadata restore, the disk may hold another file's data under this id.
            if (disk.FindRecord(record.File) is not null)
                return false;

            upload = disk.Begin(record.File, record.Open, record.Size, record.Checksum.Type);
            upload.Write(Order.Bytes.Span, 0);
            meter.Wrote(Order.Bytes.Length);
            return upload.Sum() == record.Checksum;
        }
    }
}
