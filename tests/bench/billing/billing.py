# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Django accepts invoices, and a Celery worker books them. Its two bugs are marked."""

from __future__ import annotations

from celery import Celery
from celery.utils.log import get_task_logger
from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.db import Error, connection, models, transaction
from django.http import JsonResponse
from django.urls import path
from django.views.decorators.http import require_POST

settings.configure(
    ALLOWED_HOSTS=["*"],
    ROOT_URLCONF=__name__,
    SECRET_KEY="only-in-the-lab",
    USE_I18N=False,
    TIME_ZONE="UTC",
    LOGGING_CONFIG=None,  # so errors go to standard error
    DATABASES={
        "default": {
            "ENGINE": "django.db.backends.mysql",
            "HOST": "db",
            "NAME": "billing",
            "USER": "billing",
            "PASSWORD": "only-in-the-lab",
            "CONN_MAX_AGE": None,
            "OPTIONS": {"connect_timeout": 2, "read_timeout": 2, "write_timeout": 2},
        }
    },
)
application = get_wsgi_application()
queue = Celery("billing", broker="redis://redis")
queue.conf.broker_transport_options = {"socket_timeout": 2, "socket_connect_timeout": 2}
log = get_task_logger(__name__)


class Invoice(models.Model):
    reference = models.CharField(max_length=40)
    done = models.BooleanField(default=False)

    class Meta:
        app_label = "billing"
        db_table = "invoice"


class Booking(models.Model):
    invoice = models.ForeignKey(Invoice, models.CASCADE)

    class Meta:
        app_label = "billing"
        db_table = "booking"


@require_POST
def create_invoice(request):
    with transaction.atomic():
        invoice = Invoice.objects.create(reference=request.POST["reference"])
    issue.delay(invoice.id)  # BUG: the invoice is committed, whether or not this happens
    return JsonResponse({"invoice": invoice.id}, status=202)


@queue.task(bind=True, max_retries=None, default_retry_delay=1)
def issue(task, invoice_id):
    try:
        invoice = Invoice.objects.get(id=invoice_id)
        if not invoice.done:
            Booking.objects.create(invoice=invoice)  # BUG: this and the update are two transactions
            log.info("booked invoice %s", invoice_id)
            Invoice.objects.filter(id=invoice_id).update(done=True)
    except Error as error:
        log.info("retrying invoice %s: %s", invoice_id, error)
        connection.close()
        raise task.retry(exc=error) from error


urlpatterns = [path("invoices", create_invoice)]
